using StreamHouse.Raft.Hosting.Loops;

namespace StreamHouse.Raft.Tests.Hosting;

public sealed class ThreadLoopTests
{
    [Fact]
    public void No_wake_is_lost_whatever_the_delay()
    {
        using SemaphoreSlim seen = new(0);
        (int work, int steps) = (0, 0);
        ThreadLoop loop = new("test", () =>
        {
            if (Interlocked.Exchange(ref work, 0) == 1)
            {
                seen.Release();
            }
            return ++steps % 3 == 0 ? TimeSpan.FromHours(1) : Timeout.InfiniteTimeSpan;
        });
        loop.Start();

        for (int i = 0; i < 3000; i++)
        {
            Volatile.Write(ref work, 1);
            loop.Wake();
            seen.Wait(Eventually.Limit, TestContext.Current.CancellationToken).ShouldBeTrue();
        }

        loop.Stop();
        steps.ShouldBeLessThanOrEqualTo(3001, "only a wake ends a delay");
    }

    [Fact]
    public async Task Steps_of_other_threads_never_overlap_and_end_with_the_stop()
    {
        (int running, int overlaps, int stepsElsewhere) = (0, 0, 0);
        ThreadLoop loop = new("test", () =>
        {
            Interlocked.Add(ref overlaps, Interlocked.Increment(ref running) - 1);
            Thread.Yield();
            Interlocked.Decrement(ref running);
            return Timeout.InfiniteTimeSpan;
        });
        using CancellationTokenSource done = new();
        loop.Start();
        Task[] others = [.. Enumerable.Range(0, 2).Select(_ => Task.Factory.StartNew(StepAgainAndAgain, TaskCreationOptions.LongRunning))];
        await Eventually.TrueAsync(() => Volatile.Read(ref stepsElsewhere) > 300);

        loop.Stop();

        (Volatile.Read(ref running), loop.TryStepHere()).ShouldBe((0, false));
        await done.CancelAsync();
        await Task.WhenAll(others);
        overlaps.ShouldBe(0);

        void StepAgainAndAgain()
        {
            while (!done.IsCancellationRequested)
            {
                Interlocked.Add(ref stepsElsewhere, loop.TryStepHere() ? 1 : 0);
                loop.Wake();
            }
        }
    }
}
