using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Tests.Metadata;

/// <summary>Merged and moved slices, objects without slices, and the maintenance lease.</summary>
public abstract class MergeStoreContract : MetadataStoreContract
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task A_merge_replaces_its_rows_and_keeps_their_commit_time()
    {
        Lease lease = await LedPartitionAsync();
        Guid[] objects = await CommitRunAsync(lease, 0, 10, 20, 30);
        MergeCommit merge = await PlanAsync(lease);
        Clock.Advance(Minute);

        (await Store.CommitMergeAsync(merge, Ct)).ShouldBeTrue();

        IReadOnlyList<SmallSlice> rows = await ListAsync(lease);
        rows.Select(s => (s.Row.EndOffset, s.Level, s.HasProducerState)).ShouldBe([(20, MergeLevel.First, false), (30, MergeLevel.Uploaded, true)]);
        rows[0].Row.CommittedAt.ShouldBe(rows[1].Row.CommittedAt);
        (await Store.ListPendingDeletesAsync(-Minute, 9, Ct)).Select(o => o.ObjectId).ShouldBe(objects[..2], ignoreOrder: true);
    }

    [Fact]
    public async Task A_shared_listing_gives_each_partition_its_own_start_and_limit()
    {
        Lease[] leases = await LedPartitionsAsync(3);
        await CommitRunAsync(leases[0], 0, 10, 20, 30, 40);
        await CommitRunAsync(leases[1], 0, 10, 20, 30);
        await Store.AdvanceLogStartAsync(leases[1].Partition, Id(1), leases[1].Epoch, 10, Ct);

        IReadOnlyList<SmallSlice> found = await Store.ListSlicesFromAsync(
            [new(leases[0].Partition, 5), new(leases[1].Partition, 0), new(leases[2].Partition, 0)], limit: 2, Ct);

        found.Select(s => (s.Row.Partition.Partition, s.Row.BaseOffset, s.HasProducerState))
            .ShouldBe([(0, 10, false), (0, 20, false), (1, 10, false), (1, 20, true)], ignoreOrder: true);
    }

    [Theory]
    [InlineData("pruned")]
    [InlineData("merged")]
    [InlineData("claimed")]
    public async Task An_outdated_merge_changes_nothing(string since)
    {
        Lease[] leases = await LedPartitionsAsync(2);
        await CommitRunAsync(leases[0], 0, 10, 20, 30);
        await CommitRunAsync(leases[1], 0, 10, 20);
        MergeCommit merge = await PlanAsync(leases);
        switch (since)
        {
            case "pruned":
                await Store.AdvanceLogStartAsync(leases[1].Partition, Id(1), leases[1].Epoch, 10, Ct);
                await Store.PruneAsync(9, Ct);
                break;
            case "merged":
                await Store.CommitMergeAsync(await PlanAsync(leases[1]), Ct);
                break;
            default:
                await Store.TombstoneAsync(merge.ObjectId, merge.Key, merge.Bytes, Ct);
                break;
        }

        (await Store.CommitMergeAsync(merge, Ct)).ShouldBeFalse();

        (await ListAsync(leases[0])).Select(s => s.Row.EndOffset).ShouldBe([10, 20, 30]);
    }

    [Fact]
    public async Task A_commit_that_is_repeated_after_its_slice_was_merged_is_still_committed()
    {
        Lease lease = await LedPartitionAsync();
        Guid[] objects = await CommitRunAsync(lease, 0, 10, 20, 30);
        await Store.CommitMergeAsync(await PlanAsync(lease), Ct);

        (await Store.CommitAsync(Commit(objects[1], Id(1), [Slice(lease.Partition, lease.Epoch, 10, 20)]), Ct)).ShouldBe([SliceOutcome.Committed]);

        (await ListAsync(lease)).Count.ShouldBe(2);
    }

    [Theory]
    [InlineData(0, 20, 0, 1, 30)]
    [InlineData(10, 50, 0, 1, 50)]
    [InlineData(5, 20, 0, 0, 30)]
    [InlineData(0, 15, 0, 0, 30)]
    [InlineData(30, 50, 0, 1, 50)]
    [InlineData(40, 50, 0, 0, 30)]
    [InlineData(0, 20, -1, 0, 30)]
    public async Task Old_metadata_adopts_only_slices_that_fit_its_rows(long from, long until, int epochsLater, int adopted, long logEnd)
    {
        Lease lease = await LedPartitionAsync();
        await CommitRunAsync(lease, 0, 10, 20, 30);
        Adoption merged = new(
            new PendingObject(Id(50), "merged", 4096), Slice(lease.Partition, lease.Epoch + epochsLater, from, until), MergeLevel.Last,
            Clock.GetUtcNow());
        await Store.GetOrCreateClusterAsync(Id(99), Ct);

        (await Store.AdoptAsync(milestone: 0, merged, Ct)).ShouldBe(adopted == 1);

        (await Store.AdoptAsync(milestone: 0, merged, Ct)).ShouldBeFalse();
        (await ReadLeaseAsync(lease.Partition)).EndOffset.ShouldBe(logEnd);
        (await Store.ListSegmentsAsync(lease.Partition, 0, 9, Ct)).Sum(r => r.Records).ShouldBe(logEnd);
    }

    [Fact]
    public async Task A_cut_leaves_verdicts_for_the_next_leader_and_lowers_offsets_to_the_end_of_the_tail()
    {
        await Store.GetOrCreateClusterAsync(Id(99), Ct);
        Lease lease = await LedPartitionAsync();
        await Sql.WriteAsync(s => s.Execute("UPDATE partition_leases SET node_log = @log", ("@log", Id(60))), Ct);
        await Store.CommitOffsetsAsync("g", [new(lease.Partition, 9, 1, null, Clock.GetUtcNow())], Ct);
        StoredTransaction decided = new("x", new(7, 0), Minute, Clock.GetUtcNow())
        {
            State = Contracts.Transactions.TransactionState.PrepareCommit, Number = 3, Partitions = [lease.Partition],
        };
        await Store.TryAddTransactionAsync("", decided, idsMax: 9, Ct);
        Dictionary<long, long> ends = new() { [lease.GroupId] = 5 };

        await Store.TakeVerdictsAsync(milestone: 0, Ct);
        await Store.TakeVerdictsAsync(milestone: 0, Ct);
        (await Store.CutAsync(milestone: 0, new NodeLogTails(Id(60), ends, Dropped: [1000]), Ct)).ShouldBe(1);
        (await Store.CutAsync(milestone: 0, new NodeLogTails(Id(60), ends, Dropped: []), Ct)).ShouldBe(0);

        (await Store.FindTransactionAsync("", "x", Ct)).ShouldBeNull();
        (await Store.FetchOffsetsAsync("g", Ct)).ShouldHaveSingleItem().Offset.ShouldBe(5);
        (await Store.ListDeletedGroupsAsync(Ct)).ShouldBe([new DeletedGroup(1000, Id(60))]);
        (await Store.FinishCutAsync(new HeldLease(lease.Partition, lease.Epoch - 1), lease.Holder!.Value, Ct)).ShouldBeFalse();
        (await ReadLeaseAsync(lease.Partition)).Verdicts.ShouldBe([new CommitVerdict(7, 3, Epoch: 0, CopiedEnd: 0)]);
        (await Store.FinishCutAsync(new HeldLease(lease.Partition, lease.Epoch), lease.Holder.Value, Ct)).ShouldBeTrue();
        (await ReadLeaseAsync(lease.Partition)).Verdicts.ShouldBeNull();
    }

    [Fact]
    public async Task A_move_frees_an_object_of_a_trimmed_slice()
    {
        Lease lease = await LedPartitionAsync();
        Guid[] objects = await CommitRunAsync(lease, 0, 10, 20, 30);
        await Store.AdvanceLogStartAsync(lease.Partition, Id(1), lease.Epoch, 15, Ct);
        IReadOnlyList<ObjectUse> uses = await Store.ListObjectUsesAsync(Guid.Empty, 9, Ct);
        objects.Select(id => uses.Single(use => use.ObjectId == id)).Select(use => (use.Slices, use.TrimmedOffsets))
            .ShouldBe([(0, 0), (1, 5), (1, 0)]);
        (await Store.ListObjectUsesAsync(uses[0].ObjectId, 1, Ct)).ShouldHaveSingleItem().ObjectId.ShouldBe(uses[1].ObjectId);
        ObjectUse unpruned = uses.Single(use => use.ObjectId == objects[0]);
        (await Store.MeasureDeadBytesAsync(Ct)).ShouldBe(new(uses.Sum(use => use.DeadBytes) - unpruned.Bytes, unpruned.Bytes));
        LiveSlice live = (await Store.ListLiveSlicesAsync(objects[1], Ct)).ShouldHaveSingleItem();
        live.LogStartOffset.ShouldBe(15);
        MoveCommit move = MoveOf(live.Row);
        Clock.Advance(Minute);

        (await Store.CommitMoveAsync(move, Ct)).ShouldBeTrue();

        SegmentRow moved = (await Store.ListSegmentsAsync(lease.Partition, 15, 1, Ct))[0];
        (moved.ObjectId, moved.CommittedAt).ShouldBe((move.ObjectId, live.Row.CommittedAt));
        (await Store.MeasureHeldBytesAsync(Ct)).ShouldBe(live.Row.ObjectBytes);

        // This is what follows a lost reply.
        (await Store.CommitMoveAsync(move, Ct)).ShouldBeFalse();
        (await Store.TombstoneAsync(move.ObjectId, move.Key, move.Bytes, Ct)).ShouldBeFalse();
    }

    [Fact]
    public async Task Of_a_move_and_a_merge_at_once_only_one_is_committed()
    {
        foreach (Lease lease in await LedPartitionsAsync(20))
        {
            await CommitRunAsync(lease, 0, 10, 20, 30);
            MergeCommit merge = await PlanAsync(lease);
            MoveCommit move = MoveOf(merge.Slices[0].Replaced[1]);

            bool[] won = await Task.WhenAll(Task.Run(() => Store.CommitMoveAsync(move, Ct)), Task.Run(() => Store.CommitMergeAsync(merge, Ct)));

            won[0].ShouldNotBe(won[1]);
            Guid[] used = [.. (await Store.ListSegmentsAsync(lease.Partition, 0, 9, Ct)).Select(row => row.ObjectId)];
            used.ShouldContain(won[0] ? move.ObjectId : merge.ObjectId);
            (await Store.ListPendingDeletesAsync(-Minute, 99, Ct)).ShouldAllBe(pending => !used.Contains(pending.ObjectId));
        }
    }

    [Fact]
    public async Task Only_a_pruned_topic_is_forgotten()
    {
        Lease lease = await LedPartitionAsync();
        await CommitRunAsync(lease, 0, 10);
        await Store.DeleteTopicAsync(lease.Partition.Topic, Ct);
        await CreateTopicAsync("later");
        (await Store.ForgetDeletedTopicsAsync(-Minute, Ct)).ShouldBe(0);

        await Store.PruneAsync(9, Ct);

        (await Store.ForgetDeletedTopicsAsync(Minute, Ct)).ShouldBe(0);
        (await Store.ForgetDeletedTopicsAsync(-Minute, Ct)).ShouldBe(1);
    }

    [Fact]
    public async Task A_live_object_without_slices_counts_as_an_orphan()
    {
        Guid[] objects = await CommitRunAsync(await LedPartitionAsync(), 0, 10, 20);
        await Sql.WriteAsync(s => s.Execute("DELETE FROM segments WHERE base_offset = 0"), Ct);

        (await Store.FilterKnownAsync(objects, Ct)).ShouldBe([objects[1]]);
        (await Store.TombstoneAsync(objects[0], "key", 1, Ct)).ShouldBeTrue();
        (await Store.TombstoneAsync(objects[1], "key", 1, Ct)).ShouldBeFalse();
    }

    [Fact]
    public async Task One_process_holds_the_maintenance_lease_until_it_expires_or_the_session_ends()
    {
        await RegisterAsync(Id(1));
        await RegisterAsync(Id(2));
        (await Store.HoldMaintenanceAsync(Id(3), Minute, Ct)).ShouldBeFalse();
        (await Store.HoldMaintenanceAsync(Id(1), Minute, Ct)).ShouldBeTrue();
        (await Store.HoldMaintenanceAsync(Id(2), Minute, Ct)).ShouldBeFalse();
        (await Store.HoldMaintenanceAsync(Id(1), Minute, Ct)).ShouldBeTrue();

        Clock.Advance(Minute);
        (await Store.HoldMaintenanceAsync(Id(2), Minute, Ct)).ShouldBeTrue();
        (await Store.HoldMaintenanceAsync(Id(1), Minute, Ct)).ShouldBeFalse();

        await Store.CloseSessionAsync(Id(2), Ct);
        (await Store.HoldMaintenanceAsync(Id(1), Minute, Ct)).ShouldBeTrue();
    }

    private static MoveCommit MoveOf(SegmentRow row) =>
        new(Guid.NewGuid(), "moved", 4096, [new MovedSlice(Slice(row.Partition, row.Epoch, row.BaseOffset, row.EndOffset), row.ObjectId)]);

    private Task<IReadOnlyList<SmallSlice>> ListAsync(Lease lease) => Store.ListSmallSlicesAsync(lease.Partition, 0, 1 << 20, 100, Ct);

    private async Task<MergeCommit> PlanAsync(params Lease[] leases)
    {
        List<MergedSlice> slices = [];
        foreach (Lease lease in leases)
        {
            SegmentRow[] rows = [.. (await ListAsync(lease)).Where(s => !s.HasProducerState).Select(s => s.Row)];
            slices.Add(new MergedSlice(Slice(lease.Partition, lease.Epoch, rows[0].BaseOffset, rows[^1].EndOffset), rows));
        }
        return new MergeCommit(Guid.NewGuid(), "merged", 4096, MergeLevel.First, slices);
    }
}
