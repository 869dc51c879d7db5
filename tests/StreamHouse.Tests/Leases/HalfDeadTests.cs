using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Leases;

/// <summary>A process that cannot write objects, although others can.</summary>
public sealed class HalfDeadTests
{
    private readonly Session _other = new(Guid.NewGuid(), "b", new Dictionary<string, string>());

    [Theory]
    [InlineData(true)]
    [InlineData(false)] // The process notices by its milestones. Otherwise producers would find its partitions unable to store anything.
    public void Partitions_move_to_a_process_that_can_write(bool hasUnstoredRecords) => SharedRig.Run(async rig =>
    {
        TopicPartition partition = await rig.LeadAsync();
        rig.Objects.Failing = (new ObjectStoreException("no route, says the test"), false);
        Task<AppendResult>? append = hasUnstoredRecords ? rig.Append(partition) : null;
        await rig.Store.RegisterSessionAsync(_other, TimeSpan.FromMinutes(5), Ct);

        await rig.AdvanceUntilAsync(async () =>
        {
            await rig.Store.RenewSessionAsync(_other.Incarnation, TimeSpan.FromMinutes(5), new SessionReport(TimeSpan.Zero, []), Ct);
            Lease lease = (await rig.Store.ReadLeasesAsync([partition], Ct)).Single();
            return (await rig.Store.TakeLeasesAsync(_other.Incarnation, [new HeldLease(partition, lease.Epoch)], Ct)).Count == 1;
        });

        if (append is not null)
        {
            await rig.AdvanceUntilAsync(() => append.IsCompleted);
            (await append).Error.ShouldNotBe(BrokerErrorCode.None);
        }
        rig.Objects.Failing = null;
        await rig.AdvanceUntilAsync(async () => (await rig.Store.ListNodesAsync(Ct)).All(n => !n.IsDraining));
        (await rig.Store.ReadLeasesAsync([partition], Ct)).Single().EndOffset.ShouldBe(0);
    });

    [Fact]
    public void An_idle_process_tells_the_others_that_it_can_write() => SharedRig.Run(async rig =>
    {
        await rig.AdvanceUntilAsync(() => WrittenAsync(ago => ago is not null), stepMs: 1000);

        rig.Objects.Failing = (new ObjectStoreException("no route, says the test"), false);
        await rig.AdvanceUntilAsync(() => WrittenAsync(ago => ago > TimeSpan.FromMinutes(2)), stepMs: 1000);
        rig.Objects.Failing = null;

        async Task<bool> WrittenAsync(Func<TimeSpan?, bool> isSo) => isSo((await rig.Store.ListNodesAsync(Ct)).Single().Report.ObjectWrittenAgo);
    });
}
