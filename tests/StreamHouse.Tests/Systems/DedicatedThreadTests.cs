extern alias threads;

using System.Collections.Concurrent;
using StreamHouse.Storage.NodeLogs;
using threads::StreamHouse.Threads;

namespace StreamHouse.Tests.Systems;

/// <summary>How work reaches the threads that wait for a disk, and how it leaves them.</summary>
public sealed class DedicatedThreadTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_release_ends_one_wait(bool isPortable)
    {
        ThreadSemaphore semaphore = isPortable ? new ThreadSemaphore.Portable() : ThreadSemaphore.ForThisSystem();
        int released = 0;
        Task[] threads = [.. Enumerable.Range(0, 6).Select(n => Task.Factory.StartNew(
            () =>
            {
                for (int i = 0; i < 5000; i++)
                {
                    if (n % 2 == 0)
                    {
                        semaphore.Wait();
                        Interlocked.Decrement(ref released).ShouldBeGreaterThanOrEqualTo(0);
                    }
                    else
                    {
                        Interlocked.Increment(ref released);
                        semaphore.Release();
                    }
                }
            },
            Ct, TaskCreationOptions.LongRunning, TaskScheduler.Default))];

        await Task.WhenAll(threads).WaitAsync(Eventually.Limit, Ct);
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(100, 32)]
    public async Task The_log_answers_a_few_requests_itself_after_it_has_left_its_locks(int requests, int onLog)
    {
        using DeviceThread log = new("log");
        Lock partition = new();
        ConcurrentQueue<(string? Thread, bool IsLocked)> answers = new();
        TaskCompletionSource synced = new(TaskCreationOptions.RunContinuationsAsynchronously);
        for (int i = 0; i < requests; i++)
        {
            CurrentWork.AcknowledgeAfter(synced.Task, () => answers.Enqueue((Thread.CurrentThread.Name, partition.IsHeldByCurrentThread)));
        }

        await log.RunAsync(() =>
        {
            lock (partition)
            {
                return synced.TrySetResult();
            }
        });

        await Eventually.TrueAsync(() => answers.Count == requests);
        answers.Count(answer => answer.Thread == "log").ShouldBe(onLog);
        answers.ShouldAllBe(answer => !answer.IsLocked);
    }
}
