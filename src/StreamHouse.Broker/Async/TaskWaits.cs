using System.Runtime.ExceptionServices;

namespace StreamHouse.Broker.Async;

/// <summary>Waits for tasks without the thread pool, on which <see cref="Task.WaitAsync(CancellationToken)"/> can resume.</summary>
public static class TaskWaits
{
    /// <summary>Waits until a task has ended in any way, or until the token is cancelled. Never throws.</summary>
    /// <returns>Whether the task has ended.</returns>
    public static async Task<bool> EndsAsync(this Task task, CancellationToken ct)
    {
        if (!task.IsCompleted)
        {
            TaskCompletionSource either = new(TaskCreationOptions.RunContinuationsAsynchronously);
            task.GetAwaiter().UnsafeOnCompleted(() => either.TrySetResult());
            await using CancellationTokenRegistration cancelled = ct.UnsafeRegister(static e => ((TaskCompletionSource)e!).TrySetResult(), either);
            await either.Task;
        }
        return task.IsCompleted;
    }

    /// <summary>Starts all tasks, and returns their results in order. If some fail, it throws the first one's error after all have ended.</summary>
    public static async Task<T[]> AllAsync<T>(IEnumerable<Task<T>> tasks)
    {
        Task<T>[] started = [.. tasks];
        T[] results = new T[started.Length];
        ExceptionDispatchInfo? failure = null;
        for (int i = 0; i < started.Length; i++)
        {
            try
            {
                results[i] = await started[i];
            }
            catch (Exception e)
            {
                failure ??= ExceptionDispatchInfo.Capture(e);
            }
        }
        failure?.Throw();
        return results;
    }
}
