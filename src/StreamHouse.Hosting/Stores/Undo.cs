using System.Runtime.ExceptionServices;

namespace StreamHouse.Hosting.Stores;

/// <summary>What a start has opened. For one caller at a time.</summary>
internal sealed class Undo
{
    private readonly Stack<Func<ValueTask>> _steps = new();

    public void Add(Func<ValueTask> step) => _steps.Push(step);

    public T Keep<T>(T resource)
        where T : IDisposable
    {
        _steps.Push(() =>
        {
            resource.Dispose();
            return ValueTask.CompletedTask;
        });
        return resource;
    }

    /// <summary>Closes everything in reverse order, even if a step fails. Throws the first failure after the last step.</summary>
    public async ValueTask RunAsync()
    {
        ExceptionDispatchInfo? first = null;
        while (_steps.TryPop(out Func<ValueTask>? step))
        {
            try
            {
                await step();
            }
            catch (Exception e)
            {
                first ??= ExceptionDispatchInfo.Capture(e);
            }
        }
        first?.Throw();
    }
}
