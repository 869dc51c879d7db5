using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Leases;

/// <summary>
/// A process of a shared cluster whose session expires while it opens a partition. The partition must not stay open: its lease belongs to an
/// incarnation that no longer exists.
/// </summary>
public sealed class ReplacedSessionTests : IAsyncLifetime
{
    private PausingClock _clock = null!;
    private SharedRig _rig = null!;

    private Guid Incarnation => _rig.Broker.Server.Incarnation;

    public async ValueTask InitializeAsync() => _rig = await SharedRig.StartAsync(time => _clock = new PausingClock(time));

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    [Full]
    public async Task Partition_taken_while_the_session_is_replaced_does_not_stay_open()
    {
        TopicPartition partition = await _rig.LeadAsync();
        Guid before = Incarnation;
        _rig.Log.Clear();
        _rig.Metadata.AfterTake = () =>
        {
            // The engine reads the time while it opens a partition.
            _clock.OnNextRead = () =>
            {
                _ = ReplaceSessionAsync(before);
                // The replacement either runs now, or waits until the partition is open.
                RealTime.PassAsync(200).Wait();
            };
            return Task.CompletedTask;
        };

        await _rig.Store.ReleaseLeasesAsync(
            before, [new HeldLease(partition, _rig.Broker.Partitions.Describe(partition).LeaderEpoch)], successor: null, TimeSpan.Zero, Ct);

        await _rig.AdvanceUntilAsync(() => _rig.Metadata.AfterTake is null);
        await Eventually.TrueAsync(() => Incarnation != before && _rig.Log.All.Any(l => l.Contains("Leading t/0")));

        // The process may have taken the lease again already, under its new session.
        PartitionStatus status = _rig.Broker.Partitions.Describe(partition);
        Lease lease = (await _rig.Store.ReadLeasesAsync([partition], Ct)).Single();
        (status.Online && (lease.Holder != Incarnation || lease.Epoch != status.LeaderEpoch)).ShouldBeFalse();
        await _rig.AdvanceUntilAsync(() => _rig.Broker.Partitions.Describe(partition).Online);
    }

    [Fact]
    public void Stop_leaves_a_session_that_nobody_can_close() => SharedRig.Run(async rig =>
    {
        rig.Metadata.HangsIn = nameof(ISessionStore.CloseSessionAsync);
        Task stop = rig.Broker.StopAsync(Ct);

        (await rig.AdvanceUntilAsync(() => stop.IsCompletedSuccessfully)).TotalSeconds.ShouldBeInRange(3, 4);
    });

    [Fact]
    public void Topic_created_while_the_session_is_replaced_does_not_stay_open() => SharedRig.Run(async rig =>
    {
        Guid before = rig.Broker.Server.Incarnation;
        TaskCompletionSource replaced = new(TaskCreationOptions.RunContinuationsAsynchronously);
        rig.Metadata.AfterTake = async () =>
        {
            await rig.Store.CloseSessionAsync(before, Ct);
            await OneThread.UntilAsync(() => rig.Broker.Server.Incarnation != before);
            replaced.SetResult();
        };

        Task<TopicDescription> creating = rig.Broker.TopicAdmin.CreateAsync("t", 1, Durability.Object, TopicConfig.Default, Ct);
        await replaced.Task;

        // The clock stands still now, so nothing takes the lease again.
        await OneThread.IdleAsync();
        TopicPartition partition = new(rig.Broker.Topics.Find("t")!.Id, 0);
        rig.Broker.Partitions.Describe(partition).Online.ShouldBeFalse();
        await rig.AdvanceUntilAsync(() => creating.IsCompleted && rig.Broker.Partitions.Describe(partition).Online);
    });

    private async Task ReplaceSessionAsync(Guid incarnation)
    {
        await Task.Yield();
        await _rig.Store.CloseSessionAsync(incarnation, Ct);
        _rig.Time.Advance(SharedRig.Membership.RenewInterval);
        await Eventually.TrueAsync(() => Incarnation != incarnation);
    }
}
