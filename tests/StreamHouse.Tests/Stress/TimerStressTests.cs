using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Groups;
using StreamHouse.Broker.Reading;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Tests.Groups;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Stress;

/// <summary>One timer serves many deadlines. A deadline that is set while the timer fires must be met all the same.</summary>
[Full]
public sealed class TimerStressTests : IDisposable
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(5);

    private readonly ManualTimeProvider _time = new();
    private readonly TwoThreads _threads = new();

    public void Dispose() => _threads.Dispose();

    [Fact]
    public void A_group_whose_deadline_is_set_while_the_timer_fires_is_looked_at()
    {
        using BrokerMetrics metrics = new();
        int looks = 0;
        using GroupTimers timers = new(_time, new BackgroundLoops(metrics.BackgroundLoopFailed, _time, NullLogger.Instance), group => looks += group.Number == 2 ? 1 : 0);
        GroupRecords records = new(new GroupStore(new MemoryGroupStore(), lease: null), new GroupWrites(), _time, NullLogger.Instance);
        ConsumerGroup[] groups = [.. Enumerable.Range(1, 2).Select(number => new ConsumerGroup(
            "g", number, records,
            new GroupServices(null!, new GroupOptions(), timers, new GroupMemory(1 << 20), new NoRandom(), metrics, NullLogger.Instance))
        {
            Table = null!,
        })];
        foreach (int i in TwoThreads.Rounds(seconds: 2))
        {
            looks = 0;
            timers.Set(groups[0], timers.Now);
            _threads.Run(() => timers.Set(groups[1], timers.After(Moment)), () => _time.Advance(Moment));
            _time.Advance(2 * Moment);
            looks.ShouldBe(1, $"round {i}: the group has a deadline, but no timer is set");
        }
    }

    [Fact]
    public void A_fetch_that_begins_to_wait_while_the_timer_fires_is_woken()
    {
        WaitTimeouts timeouts = new(_time);
        foreach (int i in TwoThreads.Rounds(seconds: 2))
        {
            FetchWaiter waiter = new(1);
            timeouts.WakeAfter(new FetchWaiter(1), Moment);
            _threads.Run(() => timeouts.WakeAfter(waiter, Moment), () => _time.Advance(3 * Moment));
            _time.Advance(10 * Moment);
            waiter.Woken.IsCompleted.ShouldBeTrue($"round {i}: a fetch waits, but no timer is set");
        }
    }
}
