using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Engine;

namespace StreamHouse.Tests.Leases;

/// <summary>
/// A process of a shared cluster whose session expires while it opens a partition. The partition must not stay open: its lease belongs to an
/// incarnation that no longer exists.
/// </summary>
public sealed class ReplacedSessionTests : IAsyncLifetime
{
    private PausingClock _clock = null!;
    private SharedRig _rig = null!;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private Guid Incarnation => _rig.Broker.Server.Incarnation;

    public async ValueTask InitializeAsync() => _rig = await SharedRig.StartAsync(time => _clock = new PausingClock(time));

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task Partition_taken_while_the_session_is_replaced_does_not_stay_open()
    {
        TopicPartition partition = await _rig.LeadAsync();
        Guid before = Incarnation;
        _rig.Log.Clear();
        _rig.Metadata.AfterTake = () =>
        {
            _clock.OnNextRead = () =>
            {
                _ = ReplaceSessionAsync(before);
                // The replacement either runs now, or waits until the partition is open.
                SpinWait.SpinUntil(() => Incarnation != before, TimeSpan.FromMilliseconds(200));
            };
            return Task.CompletedTask;
        };

        await _rig.Store.ReleaseLeasesAsync(
            before, [new HeldLease(partition, _rig.Broker.Partitions.Describe(partition).LeaderEpoch)], successor: null, TimeSpan.Zero, Ct);

        // A scan that has not set its timer yet misses a step of the clock.
        for (int steps = 0; _rig.Metadata.AfterTake is not null && steps < 5; steps++)
        {
            _rig.Time.Advance(SharedRig.Membership.ScanInterval * 1.25);
            SpinWait.SpinUntil(() => _rig.Metadata.AfterTake is null, TimeSpan.FromSeconds(3));
        }
        await EngineRig.UntilAsync(() => Incarnation != before && _rig.Log.All.Any(l => l.Contains("Leading t/0")));

        // The process may have taken the lease again already, under its new session.
        PartitionStatus status = _rig.Broker.Partitions.Describe(partition);
        Lease lease = (await _rig.Store.ReadLeasesAsync([partition], Ct)).Single();
        (status.Online && (lease.Holder != Incarnation || lease.Epoch != status.LeaderEpoch)).ShouldBeFalse();
        await _rig.AdvanceUntilAsync(() => _rig.Broker.Partitions.Describe(partition).Online);
    }

    [Fact]
    public async Task Topic_created_while_the_session_is_replaced_does_not_stay_open()
    {
        Guid before = Incarnation;
        _rig.Metadata.AfterTake = () => ReplaceSessionAsync(before);

        Task<TopicDescription> creating = CreateTopicAsync();
        await _rig.AdvanceUntilAsync(() => Incarnation != before);

        // The clock stands still now, so nothing takes the lease again.
        await Task.Delay(TimeSpan.FromMilliseconds(100), Ct);
        TopicPartition partition = new(_rig.Broker.Topics.Find("t")!.Id, 0);
        await EngineRig.UntilAsync(() => !_rig.Broker.Partitions.Describe(partition).Online);
        await _rig.AdvanceUntilAsync(() => creating.IsCompleted && _rig.Broker.Partitions.Describe(partition).Online);
    }

    private Task<TopicDescription> CreateTopicAsync() => _rig.Broker.TopicAdmin.CreateAsync("t", 1, Durability.Object, TopicConfig.Default, Ct);

    private async Task ReplaceSessionAsync(Guid incarnation)
    {
        await Task.Yield();
        await _rig.Store.CloseSessionAsync(incarnation, Ct);
        _rig.Time.Advance(SharedRig.Membership.RenewInterval);
        await EngineRig.UntilAsync(() => Incarnation != incarnation);
    }

    /// <summary>A clock that runs an action inside the next read of the time. The engine reads the time while it opens a partition.</summary>
    private sealed class PausingClock(TimeProvider time) : TimeProvider
    {
        private Action? _onNextRead;

        public Action? OnNextRead
        {
            set => _onNextRead = value;
        }

        public override long TimestampFrequency => time.TimestampFrequency;

        public override long GetTimestamp() => time.GetTimestamp();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            time.CreateTimer(callback, state, dueTime, period);

        public override DateTimeOffset GetUtcNow()
        {
            Interlocked.Exchange(ref _onNextRead, null)?.Invoke();
            return time.GetUtcNow();
        }
    }
}
