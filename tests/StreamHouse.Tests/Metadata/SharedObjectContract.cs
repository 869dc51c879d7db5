using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Producers;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Tests.Metadata;

/// <summary>Objects of API servers. Several leaders commit their slices, at different times.</summary>
public abstract class SharedObjectContract : MetadataStoreContract
{
    private static readonly Guid Shared = Id(77);
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private static readonly byte[] Producers = new ProducerSnapshot([new ProducerEntry(7, 0, [new ProducedBatch(0, 9, 0, 1000)])]).Encode();

    [Fact]
    public async Task Two_leaders_commit_slices_of_one_object_with_their_producer_state()
    {
        Lease[] leases = await LedPartitionsAsync(2);
        Lease other = await TakeAsync(leases[1].Partition, Id(2));

        (await CommitAsync(leases[0], 0, 10)).ShouldBe(SliceOutcome.Committed);
        (await CommitAsync(other, 0, 5, producers: [])).ShouldBe(SliceOutcome.Committed);
        (await CommitAsync(leases[0], 0, 10)).ShouldBe(SliceOutcome.Committed, "a commit of unknown outcome is repeated");
        await CommitRunAsync(leases[0], 10, 20);

        SegmentRow[] rows = [.. await ListAsync(leases[0]), .. await ListAsync(other)];
        rows.Select(r => (r.EndOffset, r.ByReference)).ShouldBe([(10, true), (20, false), (5, true)]);
        (await Store.ReadSnapshotsAsync(rows, Ct)).Select(bytes => bytes is null ? null : Convert.ToHexString(bytes))
            .ShouldBe([Convert.ToHexString(Producers), null, ""]);
    }

    [Fact]
    public async Task A_former_leader_is_fenced_and_the_object_stays_for_the_others()
    {
        Lease[] leases = await LedPartitionsAsync(2);
        await TakeAsync(leases[0].Partition, Id(2));

        (await CommitAsync(leases[0], 0, 10)).ShouldBe(SliceOutcome.Fenced);
        (await CommitAsync(leases[1], 0, 10)).ShouldBe(SliceOutcome.Committed);

        (await ListAsync(leases[0])).ShouldBeEmpty();
    }

    [Fact]
    public async Task A_second_reference_to_a_slice_is_not_taken_for_the_first()
    {
        Lease lease = await LedPartitionAsync();
        await CommitAsync(lease, 0, 10);

        (await CommitAsync(lease, 10, 20)).ShouldBe(SliceOutcome.Fenced);

        (await ReadLeaseAsync(lease.Partition)).EndOffset.ShouldBe(10);
    }

    [Fact]
    public async Task An_object_whose_last_slice_is_gone_still_takes_a_late_commit()
    {
        Lease[] leases = await LedPartitionsAsync(2);
        await CommitAndPruneAsync(leases[0]);

        (await CommitAsync(leases[1], 0, 10)).ShouldBe(SliceOutcome.Committed);

        Clock.Advance(2 * Minute);
        await Store.PruneAsync(9, Ct);
        (await Store.CountPendingDeletesAsync(Ct)).ShouldBe(0);
    }

    [Fact]
    public async Task After_a_minute_it_is_collected_and_takes_no_commit()
    {
        Lease[] leases = await LedPartitionsAsync(2);
        await CommitAndPruneAsync(leases[0]);
        Clock.Advance(2 * Minute);

        await Store.PruneAsync(9, Ct);

        (await Store.ListPendingDeletesAsync(-Minute, 9, Ct)).ShouldHaveSingleItem().ObjectId.ShouldBe(Shared);
        await Should.ThrowAsync<ObjectTombstonedException>(() => CommitAsync(leases[1], 0, 10));
        (await ReadLeaseAsync(leases[1].Partition)).EndOffset.ShouldBe(0);
        (await CommitAsync(leases[0], 0, 10)).ShouldBe(SliceOutcome.Committed, "this one was committed before");
    }

    [Fact]
    public async Task A_reference_cannot_name_another_object()
    {
        Lease[] leases = await LedPartitionsAsync(2);
        Guid own = (await CommitRunAsync(leases[0], 0, 10))[0];
        ObjectCommit commit = Commit(own, Id(1), [Slice(leases[1].Partition, leases[1].Epoch, 0, 10) with { Producers = Producers }]);

        await Should.ThrowAsync<ObjectTombstonedException>(() => Store.CommitAsync(commit with { Key = "cluster/data/shared/other.seg" }, Ct));
    }

    private async Task CommitAndPruneAsync(Lease lease)
    {
        await CommitAsync(lease, 0, 10);
        await CommitRunAsync(lease, 10, 20);
        await Store.AdvanceLogStartAsync(lease.Partition, Id(1), lease.Epoch, 10, Ct);
        (await Store.PruneAsync(9, Ct)).ShouldBe(1);
    }

    private Task<IReadOnlyList<SegmentRow>> ListAsync(Lease lease) => Store.ListSegmentsAsync(lease.Partition, 0, 9, Ct);

    private async Task<SliceOutcome> CommitAsync(Lease lease, long from, long to, byte[]? producers = null) =>
        (await Store.CommitAsync(
            Commit(Shared, lease.Holder!.Value, [Slice(lease.Partition, lease.Epoch, from, to) with { Producers = producers ?? Producers }]), Ct))[0];
}
