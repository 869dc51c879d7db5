using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Tests.Metadata;

/// <summary>Pruning, tombstones and deletions.</summary>
public abstract class ObjectLedgerContract : MetadataStoreContract
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task Only_objects_in_use_exist()
    {
        (await Store.HasObjectsAsync(Ct)).ShouldBeFalse();
        await Store.TombstoneAsync(Guid.NewGuid(), "key", 1, Ct);
        (await Store.HasObjectsAsync(Ct)).ShouldBeFalse();

        await CommitRunAsync(await LedPartitionAsync(), 0, 10);
        (await Store.HasObjectsAsync(Ct)).ShouldBeTrue();
    }

    [Fact]
    public async Task Pruning_removes_what_lies_below_the_log_start()
    {
        Lease lease = await LedPartitionAsync();
        Guid[] objects = await CommitRunAsync(lease, 0, 10, 20, 30);
        await Store.AdvanceLogStartAsync(lease.Partition, Id(1), lease.Epoch, 15, Ct);

        (await Store.PruneAsync(100, Ct)).ShouldBe(1);

        (await Store.ListSegmentsAsync(lease.Partition, 0, 9, Ct)).Select(s => s.BaseOffset).ShouldBe([10, 20]);
        Clock.Advance(Minute);
        (await PendingAsync()).ShouldBe([objects[0]]);
        (await Store.MeasureObjectsAsync(Ct)).Objects.ShouldBe(2);
    }

    [Fact]
    public async Task Pruning_removes_old_epochs_below_the_log_start()
    {
        Lease lease = await LedPartitionAsync();
        long first = lease.Epoch;
        for (int offset = 0; offset < 5; offset++)
        {
            await CommitRunAsync(lease, offset, offset + 1);
            lease = await TakeAsync(lease.Partition, Id(1));
        }
        await Store.AdvanceLogStartAsync(lease.Partition, Id(1), lease.Epoch, 3, Ct);
        await Store.PruneAsync(100, Ct);
        (await Store.ListLeaderEpochsAsync(lease.Partition, Ct)).Count.ShouldBe(5, "a former leader may still repeat a commit");

        await Sql.WriteAsync(s => s.Execute($"UPDATE partition_leases SET epoch = epoch + {ManifestSql.EpochsKept}"), Ct);
        await Store.PruneAsync(100, Ct);

        (await Store.ListLeaderEpochsAsync(lease.Partition, Ct)).ShouldBe([new(first + 2, 2), new(first + 3, 3), new(first + 4, 4)]);
    }

    [Fact]
    public async Task Pruning_keeps_the_newest_row_for_its_producer_snapshot()
    {
        Lease lease = await LedPartitionAsync();
        await CommitRunAsync(lease, 0, 10, 20);
        await Store.AdvanceLogStartAsync(lease.Partition, Id(1), lease.Epoch, 20, Ct);

        (await Store.PruneAsync(100, Ct)).ShouldBe(1);
        (await Store.PruneAsync(100, Ct)).ShouldBe(0);

        (await Store.FindLastSegmentAsync(lease.Partition, Ct))!.BaseOffset.ShouldBe(10);
    }

    [Fact]
    public async Task Pruning_keeps_the_slices_that_complete_the_newest_producer_state()
    {
        Lease lease = await LedPartitionAsync();
        await CommitRunAsync(lease, 0, 1, 10, 20, 30);
        SliceCommit partial = Slice(lease.Partition, lease.Epoch, 30, 40) with { StateSlices = [1, 20] };
        await Store.CommitAsync(Commit(Id(1), partial), Ct);
        await Store.AdvanceLogStartAsync(lease.Partition, Id(1), lease.Epoch, 40, Ct);

        (await Store.PruneAsync(100, Ct)).ShouldBe(2);

        (await Store.ListSegmentsAsync(lease.Partition, 0, 9, Ct)).Select(s => s.BaseOffset).ShouldBe([1, 20, 30]);
        (await Store.ListStateSlicesAsync(lease.Partition, Ct)).ShouldBe([20, 1]);

        await Store.CommitAsync(Commit(Id(1), Slice(lease.Partition, lease.Epoch, 40, 50)), Ct);
        (await Store.ListStateSlicesAsync(lease.Partition, Ct)).ShouldBe([]);
        (await Store.PruneAsync(100, Ct)).ShouldBe(3);
    }

    [Fact]
    public async Task A_slice_written_without_the_state_before_it_needs_all_that_this_state_needs()
    {
        Lease lease = await LedPartitionAsync();
        await CommitRunAsync(lease, 0, 1, 10, 20, 30);
        await Store.CommitAsync(Commit(Id(1), Slice(lease.Partition, lease.Epoch, 30, 40) with { StateSlices = [1] }), Ct);
        await Store.CommitAsync(Commit(Id(1), Slice(lease.Partition, lease.Epoch, 40, 50) with { StateSlices = null }), Ct);
        await Store.AdvanceLogStartAsync(lease.Partition, Id(1), lease.Epoch, 50, Ct);

        (await Store.PruneAsync(100, Ct)).ShouldBe(3);

        (await Store.ListStateSlicesAsync(lease.Partition, Ct)).ShouldBe([30, 1]);
    }

    [Fact]
    public async Task Slices_with_producer_state_go_with_their_topic()
    {
        Lease lease = await LedPartitionAsync();
        await CommitRunAsync(lease, 0, 1, 10);
        await Store.CommitAsync(Commit(Id(1), Slice(lease.Partition, lease.Epoch, 10, 20) with { StateSlices = [0, 1] }), Ct);
        await Store.DeleteTopicAsync(lease.Partition.Topic, Ct);

        (await Store.PruneAsync(100, Ct)).ShouldBe(3);

        (await Store.FindProducerStatesAsync([lease.Partition], Ct)).ShouldBe([null]);
    }

    [Fact]
    public async Task Pruning_stops_at_its_limit_and_goes_on_next_time()
    {
        Lease lease = await LedPartitionAsync();
        await CommitRunAsync(lease, 0, 1, 2, 3, 4, 5, 6);
        await Store.AdvanceLogStartAsync(lease.Partition, Id(1), lease.Epoch, 6, Ct);

        (await Store.PruneAsync(2, Ct)).ShouldBe(2);
        (await Store.PruneAsync(2, Ct)).ShouldBe(2);
        (await Store.PruneAsync(2, Ct)).ShouldBe(1);
    }

    [Fact]
    public async Task Expired_slices_of_a_deleted_topic_count_once_towards_the_limit()
    {
        Lease lease = await LedPartitionAsync();
        await CommitRunAsync(lease, 0, 10, 20, 30);
        await Store.AdvanceLogStartAsync(lease.Partition, Id(1), lease.Epoch, 20, Ct);
        await Store.DeleteTopicAsync(lease.Partition.Topic, Ct);

        (await Store.PruneAsync(3, Ct)).ShouldBe(3);
    }

    [Fact]
    public async Task Object_stays_live_while_any_slice_of_it_is_in_use()
    {
        Lease[] leases = await LedPartitionsAsync(2);
        ObjectCommit shared = Commit(Id(1), Slice(leases[0].Partition, leases[0].Epoch, 0, 5), Slice(leases[1].Partition, leases[1].Epoch, 0, 5));
        await Store.CommitAsync(shared, Ct);
        foreach (Lease lease in leases)
        {
            await Store.CommitAsync(Commit(Id(1), Slice(lease.Partition, lease.Epoch, 5, 9)), Ct);
        }

        await Store.AdvanceLogStartAsync(leases[0].Partition, Id(1), leases[0].Epoch, 5, Ct);
        (await Store.PruneAsync(100, Ct)).ShouldBe(1);
        Clock.Advance(Minute);
        (await PendingAsync()).ShouldBeEmpty();

        await Store.AdvanceLogStartAsync(leases[1].Partition, Id(1), leases[1].Epoch, 5, Ct);
        (await Store.PruneAsync(100, Ct)).ShouldBe(1);
        Clock.Advance(Minute);
        (await PendingAsync()).ShouldBe([shared.ObjectId]);
    }

    [Fact]
    public async Task Deleted_topic_is_pruned_whole_and_nothing_else_is()
    {
        Lease lease = await LedPartitionAsync();
        TopicDescription other = await CreateTopicAsync("other");
        Lease kept = await TakeAsync(new(other.Id, 0), Id(1));
        await CommitRunAsync(lease, 0, 10, 20);
        await CommitRunAsync(kept, 0, 10, 20);
        await Store.CommitOffsetsAsync("g", [new GroupOffset(kept.Partition, 5, -1, null, Clock.GetUtcNow())], Ct);
        await Store.DeleteTopicAsync(lease.Partition.Topic, Ct);

        (await Store.PruneAsync(1, Ct)).ShouldBe(1);
        (await Store.ListDeletedTopicsAsync(Ct)).ShouldBe([lease.Partition.Topic]);
        (await Store.PruneAsync(100, Ct)).ShouldBe(1);

        (await Store.ListDeletedTopicsAsync(Ct)).ShouldBeEmpty();
        (await Store.ListLeasesAsync(Ct)).ShouldHaveSingleItem().Partition.ShouldBe(kept.Partition);
        (await Store.ListLeaderEpochsAsync(lease.Partition, Ct)).ShouldBeEmpty();
        (await Store.ListSegmentsAsync(kept.Partition, 0, 9, Ct)).Count.ShouldBe(2);
        (await Store.FetchOffsetsAsync("g", Ct)).Count.ShouldBe(1);
        Clock.Advance(Minute);
        (await PendingAsync()).Length.ShouldBe(2);

        // Group ids are not reused, because a node log may still have entries of the deleted topic.
        TopicDescription next = await CreateTopicAsync("next");
        (await ReadLeaseAsync(new(next.Id, 0))).GroupId.ShouldBeGreaterThan(Math.Max(lease.GroupId, kept.GroupId));
    }

    [Fact]
    public async Task Pruned_topic_gets_no_row_of_a_region()
    {
        TopicId topic = (await CreateTopicAsync()).Id;
        await Store.DeleteTopicAsync(topic, Ct);
        await Store.PruneAsync(100, Ct);

        (await Store.TryChangeRegionAsync(StoredRegion.First(topic, default), Ct)).ShouldBeFalse();
    }

    [Fact]
    public async Task Row_that_is_committed_after_its_topic_was_pruned_goes_with_the_next_pruning()
    {
        (TopicId deleted, TopicId live) = ((await CreateTopicAsync()).Id, (await CreateTopicAsync("live")).Id);
        await Store.DeleteTopicAsync(deleted, Ct);
        await Store.PruneAsync(100, Ct);
        const string Insert = "INSERT INTO tombstone_fences (topic_id, partition, \"offset\", candidate, candidate_at) VALUES (@id, 0, 0, 0, 0)";
        await Sql.WriteAsync(s => s.Execute(Insert, ("@id", deleted.Value)) + s.Execute(Insert, ("@id", live.Value)), Ct);

        await Store.PruneAsync(100, Ct);

        (await Store.ReadLinkProgressAsync(null, Ct)).Fences.ShouldHaveSingleItem().Lease.Partition.Topic.ShouldBe(live);
    }

    [Fact]
    public async Task Pruned_leases_leave_the_groups_a_node_log_may_hold()
    {
        TopicDescription local = await CreateTopicAsync("local", durability: Durability.Local);
        TopicDescription untaken = await CreateTopicAsync("untaken", durability: Durability.Local);
        TopicDescription other = await CreateTopicAsync("object");
        await RegisterAsync(Id(1));
        Lease taken = (await Store.TakeTopicLeasesAsync(local.Id, Id(1), Id(7), Ct)).ShouldHaveSingleItem();
        (await Store.TakeTopicLeasesAsync(other.Id, Id(1), Id(7), Ct)).ShouldHaveSingleItem();
        foreach (TopicDescription topic in new[] { local, untaken, other })
        {
            await Store.DeleteTopicAsync(topic.Id, Ct);
        }
        (await Store.ListDeletedGroupsAsync(Ct)).ShouldBeEmpty("their leases still exist");

        await Store.PruneAsync(100, Ct);
        (await Store.ListLeasesAsync(Ct)).ShouldBeEmpty();
        (await Store.ListDeletedGroupsAsync(Ct)).ShouldBe([new DeletedGroup(taken.GroupId, Id(7))]);

        await Store.ForgetDeletedGroupsAsync([taken.GroupId], Ct);
        (await Store.ListDeletedGroupsAsync(Ct)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Live_object_cannot_be_claimed()
    {
        Lease lease = await LedPartitionAsync();
        Guid live = (await CommitRunAsync(lease, 0, 10))[0];

        (await Store.TombstoneAsync(live, "key", 1, Ct)).ShouldBeFalse();

        Clock.Advance(Minute);
        (await PendingAsync()).ShouldBeEmpty();
        (await Store.FindLastSegmentAsync(lease.Partition, Ct))!.ObjectId.ShouldBe(live);
    }

    [Fact]
    public async Task Claim_becomes_due_after_its_delay_and_claiming_again_does_not_postpone_it()
    {
        await Store.TombstoneAsync(Id(5), "key", 12, Ct);
        Clock.Advance(Minute);
        (await Store.TombstoneAsync(Id(5), "key", 12, Ct)).ShouldBeTrue();

        (await Store.ListPendingDeletesAsync(Minute, 10, Ct)).ShouldBeEmpty();
        (await Store.ListPendingDeletesAsync(Minute - TimeSpan.FromMilliseconds(1), 10, Ct)).ShouldBe([new PendingObject(Id(5), "key", 12)]);
    }

    [Fact]
    public async Task Deleted_object_keeps_its_tombstone_until_forgotten()
    {
        Lease lease = await LedPartitionAsync();
        await Store.TombstoneAsync(Id(5), "key", 12, Ct);
        Clock.Advance(Minute);
        await Store.MarkDeletedAsync([Id(5)], Ct);
        Clock.Advance(Minute);

        (await PendingAsync()).ShouldBeEmpty();
        ObjectCommit late = Commit(Id(5), Id(1), [Slice(lease.Partition, lease.Epoch, 0, 3)]);
        await Should.ThrowAsync<ObjectTombstonedException>(() => Store.CommitAsync(late, Ct));
        (await Store.ForgetTombstonesAsync(Minute, Ct)).ShouldBe(0);
        (await Store.ForgetTombstonesAsync(Minute - TimeSpan.FromMilliseconds(1), Ct)).ShouldBe(1);
        (await Store.CommitAsync(late, Ct)).ShouldBe([SliceOutcome.Committed]);
    }

    [Fact]
    public async Task Object_that_appears_again_after_its_deletion_is_claimed_anew()
    {
        await Store.TombstoneAsync(Id(5), "key", 12, Ct);
        Clock.Advance(Minute);
        await Store.MarkDeletedAsync([Id(5)], Ct);
        (await Store.FilterKnownAsync([Id(5)], Ct)).ShouldBeEmpty();

        (await Store.TombstoneAsync(Id(5), "key", 12, Ct)).ShouldBeTrue();

        Clock.Advance(Minute);
        (await PendingAsync()).ShouldBe([Id(5)]);
    }

    [Fact]
    public async Task Known_are_live_and_waiting_objects()
    {
        Lease lease = await LedPartitionAsync();
        Guid live = (await CommitRunAsync(lease, 0, 10))[0];
        await Store.TombstoneAsync(Id(5), "key", 12, Ct);

        (await Store.FilterKnownAsync([live, Id(5), Id(6)], Ct)).ShouldBe([live, Id(5)], ignoreOrder: true);
        (await Store.FilterKnownAsync([], Ct)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Live_objects_are_never_marked_deleted_nor_forgotten()
    {
        Lease lease = await LedPartitionAsync();
        Guid live = (await CommitRunAsync(lease, 0, 10))[0];

        await Store.MarkDeletedAsync([live], Ct);

        (await Store.ForgetTombstonesAsync(-Minute, Ct)).ShouldBe(0);
        (await Store.MeasureObjectsAsync(Ct)).Objects.ShouldBe(1);
        (await Store.FilterKnownAsync([live], Ct)).ShouldBe([live]);
    }

    private async Task<Guid[]> PendingAsync() => [.. (await Store.ListPendingDeletesAsync(TimeSpan.Zero, 100, Ct)).Select(p => p.ObjectId)];
}
