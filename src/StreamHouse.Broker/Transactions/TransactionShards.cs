using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Groups;
using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Transactions;

/// <summary>
/// Tells which process coordinates a transactional id: the leader of the shard that a group with this name would have. This only divides the work.
/// Safety does not depend on it.
/// </summary>
/// <param name="groups">Knows the shards.</param>
/// <param name="findLed">Finds the partitions that this process leads.</param>
/// <param name="cluster">Null for a unified server.</param>
/// <param name="servesAll">Whether this is an API server. It serves requests for all ids, but coordinates none.</param>
internal sealed class TransactionShards(
    IGroupCoordinator groups, Func<TopicPartition, PartitionWriter?> findLed, ClusterFollower? cluster, bool servesAll)
{
    /// <summary>The shards that this process leads, one bit for each.</summary>
    public long Led => cluster is null ? -1 : ShardOf("") is not { } any ? 0
        : Enumerable.Range(0, GroupShards.Count).Where(shard => Leads(any with { Partition = shard })).Sum(shard => 1L << shard);

    public TopicPartition? ShardOf(string id) => groups.ShardOf(id);

    public bool Coordinates(string id) => cluster is null || (ShardOf(id) is { } shard && Leads(shard));

    public ClusterNode? FindOtherCoordinator(string id) =>
        cluster is not null && ShardOf(id) is { } shard && !Leads(shard) ? cluster.View.LeaderOf(shard).Node : null;

    public bool Serves(string id) => servesAll || Coordinates(id);

    public void ThrowUnlessServed(string id)
    {
        if (!Serves(id))
        {
            TopicPartition? shard = ShardOf(id);
            string message = shard is { } known && cluster!.View.LeaderOf(known).Node is { } node
                ? $"Another server coordinates the transactional id: {node.Describe()}. Send the request there."
                : "The transactional id is moving to another server. Try again soon.";
            throw new BrokerException(BrokerErrorCode.NotLeader, message) { Partition = shard };
        }
    }

    private bool Leads(TopicPartition shard) => findLed(shard) is { IsOpen: true };
}
