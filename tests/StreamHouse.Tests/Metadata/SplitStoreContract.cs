using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records.Partitioning;

namespace StreamHouse.Tests.Metadata;

public abstract class SplitStoreContract : MetadataStoreContract
{
    private static readonly Guid Me = Id(1);

    [Fact]
    public async Task Child_opens_only_under_the_lease_of_its_parent_and_the_next_lease_has_the_offset()
    {
        Lease lease = await BeginAsync();
        TopicId id = lease.Partition.Topic;
        await Store.CommitAsync(Commit(Me, Slice(lease.Partition, lease.Epoch, 0, 10)), Ct);
        SplitEnd end = new(new(lease.Partition, lease.Epoch), 2, 8);
        long version = (await Store.ReadChangesAsync(0, Ct)).Version;

        (await Store.EndSplitsAsync(id, Id(2), [end], Ct)).AreStored.ShouldBe([false]);
        EndedSplits refused =
            await Store.EndSplitsAsync(id, Me, [end with { Offset = 11 }, end with { Lease = new(lease.Partition, lease.Epoch + 1) }], Ct);
        refused.AreStored.ShouldBe([false, false]);
        refused.Topic.Splits!.IsSplitting.ShouldBeTrue();
        (await Store.EndSplitsAsync(id, Me, [end], Ct)).AreStored.ShouldBe([true]);
        TopicSplits splits = (await Store.EndSplitsAsync(id, Me, [end with { Offset = 10 }], Ct)).Topic.Splits!;

        (splits.Partitioner, splits.Of(1)!.Value.Parent, splits.Of(1)!.Value.SplitOffset).ShouldBe((KeyHash.Crc32, 0, 8L));
        (await Store.ReadChangesAsync(version, Ct)).Topics.Single().Splits.ShouldBe(splits);
        (await TakeAsync(lease.Partition, Me)).Splits!.Children.ShouldBe(splits.Children);
    }

    [Fact]
    public async Task Groups_get_the_first_offset_of_a_child_even_if_they_first_commit_during_the_split()
    {
        Lease lease = await BeginAsync();
        await Store.CommitOffsetsAsync("late", [new GroupOffset(lease.Partition, 0, -1, null, Clock.GetUtcNow())], Ct);

        await Store.EndSplitsAsync(lease.Partition.Topic, Me, [new(new(lease.Partition, lease.Epoch), 2, 0)], Ct);

        (await Store.ListOffsetsAsync(Ct)).Where(o => o.Partition.Partition == 1).Select(o => (o.Group, o.Offset))
            .ShouldBe([("committed", 0L), ("late", 0L), ("reading", 0L)]);
    }

    [Fact]
    public async Task Split_topic_refuses_what_would_break_the_order_of_its_keys()
    {
        TopicId id = (await BeginAsync()).Partition.Topic;

        await RefusedAsync(() => Store.BeginSplitAsync(new(id, 2, KeyHash.Crc32, null, []), Ct), "A split is running");
        await RefusedAsync(() => Store.AddPartitionsAsync(id, 3, Ct), "only another split");
        await RefusedAsync(() => Store.ChangeTopicConfigAsync(id, c => c.With("cleanup.policy", "compact"), Ct), "partition 0 has records");
        await RefusedAsync(() => Store.ChangeTopicConfigAsync(id, c => c.With(TopicConfig.PartitionerName, "murmur2"), Ct), "split by crc32");
        await Store.ChangeTopicConfigAsync(id, _ => TopicConfig.Default, Ct);

        TopicDescription topic = (await Store.ListTopicsAsync(Ct)).Single();
        (topic.Partitions, topic.Config.Partitioner).ShouldBe((2, KeyHash.Crc32));
    }

    [Fact]
    public async Task Split_changes_nothing_after_the_topic_has_grown()
    {
        TopicId id = (await CreateTopicAsync("t", partitions: 2)).Id;

        await RefusedAsync(() => Store.BeginSplitAsync(new(id, 1, KeyHash.Crc32, null, []), Ct), "It has 2 partitions by now");

        TopicDescription topic = (await Store.ListTopicsAsync(Ct)).Single();
        (topic.Partitions, topic.Splits, topic.Config.Partitioner).ShouldBe((2, null, KeyHash.Murmur2));
    }

    private static async Task RefusedAsync(Func<Task> call, string reason) =>
        (await Should.ThrowAsync<BrokerException>(call)).Message.ShouldContain(reason);

    private async Task<Lease> BeginAsync()
    {
        await RegisterAsync(Me, TimeSpan.FromMinutes(1));
        TopicId id = (await CreateTopicAsync("t", partitions: 1)).Id;
        Lease lease = await TakeAsync(new(id, 0), Me);
        await Store.CommitOffsetsAsync("committed", [new GroupOffset(lease.Partition, 0, -1, null, Clock.GetUtcNow())], Ct);
        (await Store.BeginSplitAsync(new(id, 1, KeyHash.Crc32, null, ["reading"]), Ct)).Partitions.ShouldBe(2);
        return lease;
    }
}
