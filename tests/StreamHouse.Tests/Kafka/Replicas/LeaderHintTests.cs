using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka.Metadata;

namespace StreamHouse.Tests.Kafka.Replicas;

/// <summary>The hints of broker 1 in states that a running cluster has only for a moment. The leader's epoch is 7.</summary>
public sealed class LeaderHintTests
{
    private static readonly KafkaBroker[] Brokers = [new(1, "one", 9092), new(2, "two", 9092)];

    [Theory]
    [InlineData(2, -1, false, true)]
    [InlineData(2, 7, false, true)]
    [InlineData(2, 8, false, false)]
    [InlineData(1, -1, false, false)]
    [InlineData(1, 7, true, true)]
    [InlineData(3, -1, false, false)]
    public void Hint_names_only_a_reachable_leader_that_serves_the_client(int leader, int knownEpoch, bool isLedHere, bool isNamed)
    {
        LeaderHints hints = new(ListOf(new(leader)));

        hints.Name(default, knownEpoch, isLedHere).ShouldBe(isNamed ? (leader, 7) : null);
        hints.Named.Select(b => b.Id).ShouldBe(isNamed ? [leader] : []);
    }

    [Fact]
    public void Expired_leaders_object_topics_and_clients_of_api_servers_get_no_hint()
    {
        new LeaderHints(ListOf(new(2, HasExpired: true))).Name(default).ShouldBeNull();
        new LeaderHints(ListOf(new(2, IsQuorum: false))).Name(default).ShouldBeNull();
        new LeaderHints(ListOf(new(2)) with { Forwarders = Brokers }).Name(default).ShouldBeNull();
    }

    private static BrokerList ListOf(OneLeader view) => new(view, Brokers[0], Brokers);

    private sealed record OneLeader(int Id, bool HasExpired = false, bool IsQuorum = true) : IClusterView
    {
        public IReadOnlyList<ClusterNode> Nodes =>
            [new(new Session(Guid.Empty, "leader", new Dictionary<string, string>()), Id, IsDraining: false, HasExpired, SessionReport.None)];

        public PartitionLeader LeaderOf(TopicPartition partition) => new(Nodes[0], 7, null);

        public PartitionReplicas? ReplicasOf(TopicPartition partition) => IsQuorum ? new([], MoveStep.None) : null;
    }
}
