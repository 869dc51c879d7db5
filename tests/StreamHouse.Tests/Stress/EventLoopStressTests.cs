using StreamHouse.FrontEnds.Kafka.Polling;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Stress;

/// <summary>An event loop that finds no work sleeps until it is woken. Work that arrives at that moment must wake it.</summary>
[Full]
public sealed class EventLoopStressTests : IDisposable
{
    private readonly TwoThreads _threads = new();
    private readonly Random _random = new(1);

    public void Dispose() => _threads.Dispose();

    [Fact]
    public void A_post_that_arrives_while_the_loop_goes_to_sleep_runs()
    {
        using EventLoop loop = new();
        LoopContext context = ContextOf(loop);
        int ran = 0;
        foreach (int i in TwoThreads.Rounds(seconds: 0.5))
        {
            // The loop has just run the last callback and is about to sleep.
            TwoThreads.PauseBriefly(_random);
            context.Post(_ => Volatile.Write(ref ran, i), null);
            TwoThreads.SpinUntil(() => Volatile.Read(ref ran) == i, () => $"round {i}: the loop wakes for a callback");
        }
    }

    [Fact]
    public void A_timer_that_is_set_while_the_loop_goes_to_sleep_fires()
    {
        using EventLoop loop = new();
        int fired = 0;
        foreach (int i in TwoThreads.Rounds(seconds: 0.5))
        {
            TwoThreads.PauseBriefly(_random);
            using LoopTimer timer = loop.CreateTimer(_ => Volatile.Write(ref fired, i), null, TimeSpan.Zero, Timeout.InfiniteTimeSpan);
            TwoThreads.SpinUntil(() => Volatile.Read(ref fired) == i, () => $"round {i}: the loop wakes for a timer");
        }
    }

    [Fact]
    public void A_post_that_arrives_while_the_loop_ends_runs()
    {
        using EventLoop loop = new();
        int posted = 0;
        int ran = 0;
        foreach (int i in TwoThreads.Rounds(seconds: 0.5))
        {
            LoopContext context = new(loop);
            _threads.Run(() => context.Post(_ => Interlocked.Increment(ref ran), null), context.End);
            posted = i;
        }
        TwoThreads.SpinUntil(() => Volatile.Read(ref ran) == posted, () => $"all {posted} callbacks run");
    }

    [Fact]
    public void A_timer_that_is_set_while_the_loop_ends_fires()
    {
        using EventLoop loop = new();
        foreach (int i in TwoThreads.Rounds(seconds: 0.5))
        {
            ManualTimeProvider afterwards = new();
            LoopTimers timers = new(loop, afterwards);
            LoopTimer timer = new(timers, static _ => { }, null);
            _threads.Run(() => timer.Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan), timers.End);
            afterwards.PendingTimers.ShouldBe(1, $"round {i}: nobody runs the timer");
        }
    }

    [Fact]
    public void A_change_of_a_socket_during_an_attempt_ends_the_wait_after_it()
    {
        Readiness readiness = new();
        foreach (int i in TwoThreads.Rounds(seconds: 0.5))
        {
            bool hasData = false;
            ValueTask<int> wait = default;
            _threads.Run(
                () =>
                {
                    readiness.Tried();
                    if (!Volatile.Read(ref hasData))
                    {
                        wait = readiness.WaitAsync(onPool: false);
                    }
                },
                () =>
                {
                    Volatile.Write(ref hasData, true);
                    readiness.Signal(mayRun: true);
                });
            wait.IsCompleted.ShouldBeTrue($"round {i}: there is data, but its reader sleeps");
        }
    }

    [Fact]
    public void Nobody_waits_for_a_socket_that_ends_during_an_attempt()
    {
        foreach (int i in TwoThreads.Rounds(seconds: 0.5))
        {
            Readiness readiness = new();
            ValueTask<int> wait = default;
            _threads.Run(
                () =>
                {
                    readiness.Tried();
                    wait = readiness.WaitAsync(onPool: false);
                },
                () => readiness.End(mayRun: true));
            wait.IsCompleted.ShouldBeTrue($"round {i}: no change follows, but the reader sleeps");
        }
    }

    private static LoopContext ContextOf(EventLoop loop)
    {
        TaskCompletionSource<LoopContext> context = new(TaskCreationOptions.RunContinuationsAsynchronously);
        loop.EnterAsync().GetAwaiter().UnsafeOnCompleted(() =>
        {
            EventLoop.Stay();
            context.SetResult((LoopContext)SynchronizationContext.Current!);
            EventLoop.StayNoMore();
        });
        return context.Task.Result;
    }
}
