using System.Collections.Concurrent;
using StreamHouse.Contracts.Threading;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.Files.Systems;
using StreamHouse.Storage.NodeLogs;
using StreamHouse.Tests.Support;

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
            SyncingThread.ContinueAfter(synced.Task, () => answers.Enqueue((Thread.CurrentThread.Name, partition.IsHeldByCurrentThread)));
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

    [Theory]
    [InlineData(4 << 10, 1, 128, 128)]
    [InlineData(100 << 10, 1, 280, 300)]
    [InlineData(1 << 20, 1, 1024, 1024)]
    [InlineData(16 << 10, 3, 128, 128)]
    [InlineData(16 << 10, 900, 128, 128)]
    public void Objects_take_short_steps_only_while_the_log_syncs_small_frames(int frame, int everyMs, int kibMin, int kibMax)
    {
        ManualTimeProvider clock = new();
        DiskTurns turns = new(clock);
        for (int i = 0; i < 100; i++)
        {
            clock.Advance(TimeSpan.FromMilliseconds(everyMs));
            turns.NoteSync(frame);
        }

        turns.WaitForStep(1 << 20).ShouldBeInRange(kibMin << 10, kibMax << 10);

        clock.Advance(TimeSpan.FromSeconds(1));
        turns.WaitForStep(1 << 20).ShouldBe(1 << 20);
    }

    [Fact]
    public void Objects_take_full_steps_while_appends_wait_for_them()
    {
        DiskTurns turns = new(new ManualTimeProvider()) { AreUploadsAwaited = () => true };
        turns.NoteSync(4 << 10);

        turns.WaitForStep(1 << 20).ShouldBe(1 << 20);
    }
}
