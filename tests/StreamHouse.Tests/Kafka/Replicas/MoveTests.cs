using StreamHouse.Kafka.Messages;
using static StreamHouse.Kafka.KafkaErrorCode;

namespace StreamHouse.Tests.Kafka.Replicas;

[Full]
[Collection(nameof(ThreeBrokers))]
public sealed class MoveTests(ThreeBrokers brokers)
{
    [Fact]
    public async Task Good_moves_proceed_beside_bad_ones()
    {
        TestPartition first = await brokers.CreateAsync("1,2 1,2 1,2 1,2 1,2 1,2");
        CreateTopicsResponse.Topic objects = await brokers.TryCreateAsync(brokers.Define("1", "streamhouse.durability=object"));
        int[]?[] targets = [[1, 3], [2, 2], [1, 9], [1, -1], [], null, [1, 2]];
        AlterPartitionReassignmentsRequest request = new()
        {
            Topics =
            [
                new() { Name = "unknown", Partitions = [new() { Replicas = [1] }] },
                new()
                {
                    Name = first.Topic,
                    Partitions =
                        [.. targets.Select((ids, i) => new AlterPartitionReassignmentsRequest.Partition { PartitionIndex = i, Replicas = ids })],
                },
                new() { Name = objects.Name, Partitions = [new() { Replicas = [2] }] },
            ],
        };

        AlterPartitionReassignmentsResponse response =
            await brokers.CallAsync<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>(request, 1);

        response.ErrorCode.ShouldBe(None);
        response.Responses.SelectMany(t => t.Partitions).Select(p => (int)p.ErrorCode).ShouldBe([3, 0, 39, 39, 39, 39, 85, 3, 0]);
        await first.AwaitReplicasAsync(1, 3);
        await new TestPartition(brokers, objects.Name, objects.TopicId).AwaitAsync(p => p.LeaderId == 2);
        (await (first with { Index = 2 }).ShowAsync()).ReplicaNodes.ShouldBe([1, 2]);
        (await (first with { Index = 6 }).ListMoveAsync()).ShouldBeNull();
        (await (first with { Topic = "unknown" }).ListMoveAsync()).ShouldBeNull();
    }

    [Fact]
    public async Task Factor_changes_only_if_the_request_allows_it()
    {
        TestPartition partition = await brokers.CreateAsync("1");

        (await partition.MoveAsync([1, 2, 3], mayChangeFactor: false)).ShouldBe(InvalidReplicationFactor);
        (await partition.MoveAsync([1, 2, 3])).ShouldBe(None);

        await partition.AwaitReplicasAsync(1, 2, 3);
    }

    [Fact]
    public async Task First_broker_of_the_target_follows_a_removed_leader()
    {
        TestPartition partition = await brokers.CreateAsync("1,2");
        await partition.WriteAsync(1);
        int epoch = (await partition.ShowAsync()).LeaderEpoch;

        (await partition.MoveAsync([2, 3])).ShouldBe(None);

        MetadataResponse.Partition moved = await partition.AwaitReplicasAsync(2, 3);
        (moved.LeaderId, moved.LeaderEpoch).ShouldBe((2, epoch + 1));
        (await partition.WriteAsync(2)).ShouldBe(1);
    }

    [Fact]
    public async Task New_order_is_done_at_once_and_an_election_lets_its_first_replica_lead()
    {
        TestPartition partition = await brokers.CreateAsync("1,2");
        int epoch = (await partition.ShowAsync()).LeaderEpoch;

        (await partition.MoveAsync([2, 1])).ShouldBe(None);

        (await partition.ListMoveAsync()).ShouldBeNull();
        MetadataResponse.Partition shown = await partition.ShowAsync();
        (AdminCalls.Text(shown.ReplicaNodes), shown.LeaderId, shown.LeaderEpoch).ShouldBe(("2,1", 1, epoch));
        (await partition.ElectAsync()).ErrorCode.ShouldBe(None);
        shown = await partition.ShowAsync();
        (shown.LeaderId, shown.LeaderEpoch).ShouldBe((2, epoch + 1));
    }

    [Fact]
    public async Task Needless_and_invalid_elections_are_refused()
    {
        TestPartition partition = await brokers.CreateAsync("1,2");

        (await partition.ElectAsync()).ErrorCode.ShouldBe(ElectionNotNeeded);
        (await partition.ElectAsync(TestPartition.Unclean)).ErrorCode.ShouldBe(ElectionNotNeeded);
        (await (partition with { Index = 1 }).ElectAsync()).ErrorCode.ShouldBe(UnknownTopicOrPartition);
        (await (partition with { Topic = "unknown" }).ElectAsync()).ErrorCode.ShouldBe(UnknownTopicOrPartition);
        (await partition.ElectAsync(2)).ErrorCode.ShouldBe(InvalidRequest);
        (await brokers.CallAsync<ElectLeadersRequest, ElectLeadersResponse>(new() { ElectionType = 2 }, 2)).ErrorCode.ShouldBe(InvalidRequest);
    }
}
