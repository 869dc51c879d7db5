using StreamHouse.Broker.Queues.Leading;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Queues;

/// <summary>Which servers keep the pages of queues at version 1.</summary>
public sealed class OlderServersTests
{
    [Theory]
    [InlineData(false, null)]
    [InlineData(true, "b")]
    public void Stopped_server_counts_until_it_returns_upgraded(bool holdsReplicas, string? afterHours)
    {
        ManualTimeProvider clock = new();
        OlderServers older = new(clock);
        View stopped = new([Node("a", "0.7.0")]) { Holders = holdsReplicas ? [new(2, "b", 2, "", "")] : [] };

        older.Find(new View([Node("a", "0.7.0"), Node("b", "0.6.0")])).ShouldBe("b");
        older.Find(stopped).ShouldBe("b");
        clock.Advance(TimeSpan.FromHours(2));
        older.Find(stopped).ShouldBe(afterHours);
        older.Find(new View([Node("a", "0.7.0"), Node("b", "0.7.0")])).ShouldBeNull();
        older.Find(stopped).ShouldBeNull();
    }

    private static ClusterNode Node(string name, string version) => new(
        new(Guid.Empty, name, new Dictionary<string, string>()) { Version = version }, 1, IsDraining: false, HasExpired: false, SessionReport.None);

    private sealed record View(IReadOnlyList<ClusterNode> Nodes) : IClusterView
    {
        public IReadOnlyList<ReplicaHolder> Holders { get; init; } = [];

        public PartitionLeader LeaderOf(TopicPartition partition) => default;
    }
}
