using System.Diagnostics;
using StreamHouse.FrontEnds.Kafka.Polling;
using StreamHouse.Tests.Support;
using StreamHouse.Threads;

namespace StreamHouse.Tests.KafkaListening.Polling;

/// <summary>Tests which work runs on an event loop, which leaves it, and what happens when the loop ends.</summary>
public sealed class EventLoopTests : IAsyncDisposable
{
    private readonly EventLoop _loop = new();
    private bool _ended;

    public async ValueTask DisposeAsync()
    {
        await CurrentWork.MayBeLongAsync();
        if (!_ended)
        {
            _loop.Dispose();
        }
    }

    [Fact]
    public async Task Entering_and_leaving_change_the_thread()
    {
        EventLoop.IsCurrent.ShouldBeFalse();

        (bool entered, bool hasContext, bool left) = await OnLoopAsync(async () =>
        {
            bool isCurrent = EventLoop.IsCurrent;
            bool context = SynchronizationContext.Current is not null;
            await CurrentWork.MayBeLongAsync();
            return (isCurrent, context, Thread.CurrentThread.IsThreadPoolThread);
        });

        entered.ShouldBeTrue();
        // Otherwise all awaits of a connection would return to the loop.
        hasContext.ShouldBeFalse();
        left.ShouldBeTrue();
    }

    [Fact]
    public async Task What_a_method_that_stays_awaits_comes_back_and_else_does_not()
    {
        TaskCompletionSource inside = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource outside = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<bool> cameBack = await BeginOnLoopAsync(() => IsOnLoopAfterAsync(inside.Task, stays: true));
        Task<bool> stayedAway = await BeginOnLoopAsync(() => IsOnLoopAfterAsync(outside.Task));

        inside.SetResult();
        outside.SetResult();

        (await cameBack.WaitAsync(Eventually.Limit, Ct)).ShouldBeTrue();
        (await stayedAway.WaitAsync(Eventually.Limit, Ct)).ShouldBeFalse();
    }

    [Fact]
    public async Task Caller_of_a_method_that_stays_does_not()
    {
        TaskCompletionSource ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

        bool hasContext = await OnLoopAsync(() =>
        {
            _ = IsOnLoopAfterAsync(ended.Task, stays: true);
            return Task.FromResult(SynchronizationContext.Current is not null);
        });

        hasContext.ShouldBeFalse();
        ended.SetResult();
    }

    [Fact]
    public async Task Whoever_waits_for_a_method_that_stays_no_more_goes_on_right_there()
    {
        TaskCompletionSource ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
        async Task StayAsync()
        {
            EventLoop.Stay();
            await ended.Task;
            EventLoop.StayNoMore();
        }
        Task<bool> after = await BeginOnLoopAsync(async () =>
        {
            await StayAsync();
            return EventLoop.IsCurrent;
        });

        ended.SetResult();

        (await after.WaitAsync(Eventually.Limit, Ct)).ShouldBeTrue();
    }

    [Fact]
    public void Elsewhere_staying_changes_nothing()
    {
        SynchronizationContext? before = SynchronizationContext.Current;
        EventLoop.Stay();
        SynchronizationContext.Current.ShouldBeSameAs(before);
        EventLoop.StayNoMore();
        SynchronizationContext.Current.ShouldBeSameAs(before);
    }

    [Fact]
    public async Task Posts_of_many_threads_all_run_on_the_loop_in_the_order_of_each()
    {
        LoopContext context = await OnLoopAsync(() =>
        {
            EventLoop.Stay();
            LoopContext current = (LoopContext)SynchronizationContext.Current!;
            EventLoop.StayNoMore();
            return Task.FromResult(current);
        });
        const int threads = 4;
        const int posts = 20_000;
        int[] next = new int[threads];
        int wrong = 0;
        TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        int left = threads * posts;

        Thread[] posters = [.. Enumerable.Range(0, threads).Select(t => new Thread(() =>
        {
            for (int i = 0; i < posts; i++)
            {
                int number = i;
                context.Post(_ =>
                {
                    wrong += EventLoop.IsCurrent && next[t]++ == number ? 0 : 1;
                    if (--left == 0)
                    {
                        done.SetResult();
                    }
                }, null);
            }
        }))];
        Array.ForEach(posters, p => p.Start());

        await done.Task.WaitAsync(Eventually.Limit, Ct);
        wrong.ShouldBe(0);
    }

    [Fact]
    public async Task Timer_calls_back_on_the_loop_when_it_is_due_and_not_before()
    {
        long began = Stopwatch.GetTimestamp();
        bool onLoop = await OnLoopAsync(async () =>
        {
            // Call this first, because it makes the timer belong to the loop.
            EventLoop.Stay();
            await Task.Delay(TimeSpan.FromMilliseconds(30), LoopClock.Instance, Ct);
            return EventLoop.IsCurrent;
        });

        onLoop.ShouldBeTrue();
        Stopwatch.GetElapsedTime(began).ShouldBeGreaterThan(TimeSpan.FromMilliseconds(29.9));
    }

    [Fact]
    public void Timers_fire_in_their_order_as_often_as_they_should_and_not_when_stopped()
    {
        // A clock of our own: on a busy machine, the time between two calls can be longer than the time between two timers.
        ManualTimeProvider time = new();
        LoopTimers timers = new(_loop, time);
        List<string> fired = [];
        Set("late", 40);
        Set("early", 10);
        Set("stopped", 20).Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan).ShouldBeTrue();
        Set("moved", 3_600_000).Change(TimeSpan.FromMilliseconds(20), Timeout.InfiniteTimeSpan).ShouldBeTrue();
        Set("often", 60, 5);

        SynchronizationContext? before = SynchronizationContext.Current;
        for (int i = 0; i < 72; i++)
        {
            time.Advance(TimeSpan.FromMilliseconds(1));
            timers.Run(new SynchronizationContext());
        }
        SynchronizationContext.SetSynchronizationContext(before);

        fired.ShouldBe(["early", "moved", "late", "often", "often", "often"]);

        LoopTimer Set(string name, int dueMs, int periodMs = Timeout.Infinite)
        {
            LoopTimer timer = new(timers, n => fired.Add((string)n!), name);
            timer.Change(TimeSpan.FromMilliseconds(dueMs), TimeSpan.FromMilliseconds(periodMs));
            return timer;
        }
    }

    [Fact]
    public void Clock_elsewhere_is_the_systems()
    {
        using ITimer timer = LoopClock.Instance.CreateTimer(static _ => { }, null, TimeSpan.FromHours(1), Timeout.InfiniteTimeSpan);
        timer.ShouldNotBeOfType<LoopTimer>();
        long before = TimeProvider.System.GetTimestamp();
        LoopClock.Instance.GetTimestamp().ShouldBeInRange(before, TimeProvider.System.GetTimestamp());
    }

    [Fact]
    public async Task After_its_end_the_pool_goes_on_with_posts_and_timers()
    {
        TaskCompletionSource inside = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<bool> cameBack = await BeginOnLoopAsync(() => IsOnLoopAfterAsync(inside.Task, stays: true));
        bool hasFiredOnPool = false;
        TimeSpan period = TimeSpan.FromMilliseconds(50);
        TaskCompletionSource<bool> set = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using LoopTimer running = _loop.CreateTimer(_ => hasFiredOnPool = !EventLoop.IsCurrent, null, period, period);
        using LoopTimer idle = _loop.CreateTimer(_ => set.TrySetResult(EventLoop.IsCurrent), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

        End();
        inside.SetResult();
        idle.Change(TimeSpan.FromMilliseconds(1), Timeout.InfiniteTimeSpan).ShouldBeTrue();

        (await cameBack.WaitAsync(Eventually.Limit, Ct)).ShouldBeFalse();
        await Eventually.TrueAsync(() => hasFiredOnPool);
        (await set.Task.WaitAsync(Eventually.Limit, Ct)).ShouldBeFalse();
    }

    private static async Task<bool> IsOnLoopAfterAsync(Task task, bool stays = false)
    {
        if (stays)
        {
            EventLoop.Stay();
        }
        await task;
        return EventLoop.IsCurrent;
    }

    private async Task<T> OnLoopAsync<T>(Func<Task<T>> act)
    {
        T result = await (await BeginOnLoopAsync(act)).WaitAsync(Eventually.Limit, Ct);
        // The rest of the test must not block the loop.
        await CurrentWork.MayBeLongAsync();
        return result;
    }

    private async Task<Task<T>> BeginOnLoopAsync<T>(Func<Task<T>> act)
    {
        await _loop.EnterAsync();
        Task<T> begun = act();
        await CurrentWork.MayBeLongAsync();
        return begun;
    }

    private void End()
    {
        _ended = true;
        _loop.Dispose();
    }
}
