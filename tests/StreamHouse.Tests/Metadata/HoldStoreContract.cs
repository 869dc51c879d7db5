using StreamHouse.Broker.Metadata;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Metadata;

public abstract class HoldStoreContract : MetadataStoreContract
{
    [Fact]
    public async Task Released_object_stays_until_the_last_hold_before_its_release_is_forgotten()
    {
        await Store.TombstoneAsync(Id(1), "early", 10, Ct);
        Clock.Advance(TimeSpan.FromSeconds(30));
        await Store.TombstoneAsync(Id(2), "in-flight", 20, Ct);
        Clock.Advance(TimeSpan.FromSeconds(31));
        long number = await CheckpointAsync();
        Clock.Advance(TimeSpan.FromHours(1));
        (await Store.ReadRecoveryAsync(withChanges: true, Ct)).Changes!.HeldBytes.ShouldBe(20);

        await Store.RetireCheckpointsAsync([number], Ct);
        (await ListDueAsync()).ShouldBe(["early"]);
        await Store.ForgetCheckpointsAsync([number], Ct);
        (await ListDueAsync()).ShouldBe(["early", "in-flight"]);
    }

    [Fact]
    public async Task Backup_pins_its_checkpoint_until_its_hold_expires()
    {
        long number = await CheckpointAsync();
        (await Store.PinCheckpointAsync(Id(1), HoldKind.Backup, number, Ct)).ShouldBeTrue();
        foreach ((int minutes, bool stays) in new[] { (9, true), (9, true), (11, false) })
        {
            Clock.Advance(TimeSpan.FromMinutes(minutes));
            await Store.RetireCheckpointsAsync([number], Ct);
            (await Store.RenewHoldAsync(Id(1), Ct), (await ReadAsync()).ListCheckpoints().Count > 0).ShouldBe((stays, stays));
        }
        (await Store.PinCheckpointAsync(Id(2), HoldKind.Branch, number, Ct)).ShouldBeFalse();
        await Store.ReleaseHoldAsync(Id(1), isBackedUp: true, Ct);
        (await ReadAsync()).BackupAt.ShouldBeNull();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Deleted_topic_is_pruned_once_a_later_snapshot_has_it_or_checkpoints_are_dropped(bool drops)
    {
        Lease lease = await LedPartitionAsync();
        await CommitRunAsync(lease, 0, 10);
        long before = (await Store.ReadChangesAsync(0, Ct)).Version;
        await Store.DeleteTopicAsync(lease.Partition.Topic, Ct);
        await CheckpointAsync(before);
        (await Store.PruneAsync(10, Ct)).ShouldBe(0);

        await (drops ? Store.StopCheckpointsAsync(CheckpointMode.Dropped, "full\0", Ct) : CheckpointAsync());

        (await Store.PruneAsync(10, Ct)).ShouldBe(1);
        (await Store.ListKeptTopicsAsync("", null, Ct)).Count.ShouldBe(drops ? 0 : 1);
        (await Store.ListKeptTopicsAsync("other", null, Ct)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Unfinished_branch_is_invisible_and_is_pruned_after_its_hold()
    {
        TopicDescription original = await CreateTopicAsync("orders"), branch = original with { Id = new TopicId(Id(77)), Name = "trial" };
        await Store.PinCheckpointAsync(Id(77), HoldKind.Branch, await CheckpointAsync(), Ct);
        await Store.BeginBranchAsync(branch, original.Id, Ct);
        await Store.PruneAsync(10, Ct);
        (await Store.ListLeasesAsync(Ct)).ShouldContain(lease => lease.Partition.Topic == branch.Id);
        (await Store.ReadChangesAsync(0, Ct)).DeletedTopics.ShouldBeEmpty();

        Clock.Advance(TimeSpan.FromMinutes(11));
        await Store.RetireCheckpointsAsync([], Ct);
        await Store.PruneAsync(10, Ct);

        (await Should.ThrowAsync<BrokerException>(Store.FinishBranchAsync(branch, original.Id, null, Ct))).Code.ShouldBe(BrokerErrorCode.NoCheckpoint);
        (await Store.ListLeasesAsync(Ct)).ShouldAllBe(lease => lease.Partition.Topic == original.Id && !lease.TopicDeleted);
    }

    private Task<RecoveryState> ReadAsync() => Store.ReadRecoveryAsync(withChanges: false, Ct);

    private async Task<IEnumerable<string>> ListDueAsync() => (await Store.ListPendingDeletesAsync(TimeSpan.Zero, 10, Ct)).Select(due => due.Key);

    private async Task<long> CheckpointAsync(long version = long.MaxValue)
    {
        var hold = Guid.NewGuid();
        long number = await Store.BeginCheckpointAsync(hold, Ct);
        (await Store.CompleteCheckpointAsync(hold, new CheckpointInfo("name", Clock.GetUtcNow(), 1, 1), new("a", "b", "c"), version, Ct))
            .ShouldBeTrue();
        return number;
    }
}
