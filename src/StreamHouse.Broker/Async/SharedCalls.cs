using StreamHouse.Threads;

namespace StreamHouse.Broker.Async;

/// <summary>Joins requests into calls, one call at a time. Requests that arrive during a call form the next one. Thread-safe.</summary>
/// <param name="call">Returns a result for each request, in their order. Its exception fails them all.</param>
internal sealed class SharedCalls<TRequest, TResult>(Func<IReadOnlyList<TRequest>, Task<IReadOnlyList<TResult>>> call)
{
    private const int RequestsMax = 2000;

    private readonly Lock _lock = new();
    private readonly List<(TRequest Request, TaskCompletionSource<TResult> Result)> _waiting = [];
    private bool _isCalling;

    /// <summary>Runs before each call. Requests that arrive meanwhile still join that call. Its exception fails them all.</summary>
    public Func<Task> Prepare { get; init; } = static () => Task.CompletedTask;

    public Task<TResult> AddAsync(TRequest request)
    {
        TaskCompletionSource<TResult> result = new(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            _waiting.Add((request, result));
            if (_isCalling)
            {
                return result.Task;
            }
            _isCalling = true;
        }
        _ = CallAllAsync();
        return result.Task;
    }

    private async Task CallAllAsync()
    {
        await CurrentWork.MayBeLongAsync();
        while (HasWaiting())
        {
            List<(TRequest Request, TaskCompletionSource<TResult> Result)>? taken = null;
            try
            {
                await Prepare();
                taken = Take();
                IReadOnlyList<TResult> results = await call(taken.ConvertAll(t => t.Request));
                for (int i = 0; i < taken.Count; i++)
                {
                    taken[i].Result.SetResult(results[i]);
                }
            }
            catch (Exception e)
            {
                (taken ?? Take()).ForEach(t => t.Result.TrySetException(e));
            }
        }
    }

    private bool HasWaiting()
    {
        lock (_lock)
        {
            return _isCalling = _waiting.Count > 0;
        }
    }

    private List<(TRequest Request, TaskCompletionSource<TResult> Result)> Take()
    {
        lock (_lock)
        {
            var taken = _waiting.GetRange(0, Math.Min(_waiting.Count, RequestsMax));
            _waiting.RemoveRange(0, taken.Count);
            return taken;
        }
    }
}
