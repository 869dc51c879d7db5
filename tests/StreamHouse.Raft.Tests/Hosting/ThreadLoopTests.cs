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
}
