using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka.Clients;

namespace StreamHouse.FrontEnds.Kafka.Metadata;

/// <summary>The leaders that one response names in its refusals of quorum partitions (KIP-951). Not thread-safe.</summary>
internal sealed class LeaderHints(BrokerList brokers)
{
    private readonly HashSet<KafkaBroker> _named = [];

    /// <summary>The brokers that <see cref="Name"/> has returned. The response must have their addresses.</summary>
    public IReadOnlyCollection<KafkaBroker> Named => _named;

    /// <summary>Reads the leaders. Call it after the refusal, because the change that caused it may be newer than this server's view.</summary>
    public static async Task<LeaderHints> ReadAsync(BrokerDirectory directory, KafkaClient client)
    {
        // The caller may be an event loop, or the thread that completes appends.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        return new LeaderHints(await directory.ListAsync(client, isFresh: true));
    }

    /// <summary>The leader epoch of a partition of which this server has a replica. Otherwise null.</summary>
    public long? FindOwnEpoch(TopicPartition partition) =>
        brokers.Forwarders is null && brokers.Cluster.HasReplica(partition, brokers.Self.Id) ? brokers.Cluster!.LeaderOf(partition).Epoch : null;

    /// <summary>Finds the leader to which a refused client should go. Null sends the client to the metadata, after its usual pause.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="knownEpoch">The client's leader epoch, or -1. A hint is never older.</param>
    /// <param name="isLedHere">
    /// Whether this server has refused only the client's epoch. Otherwise it never names itself: the client would return at once, and would ignore
    /// later hints of that epoch.
    /// </param>
    public (int Id, int Epoch)? Name(TopicPartition partition, int knownEpoch = -1, bool isLedHere = false)
    {
        if (brokers.FindReplicas(partition) is null
            || brokers.Cluster!.LeaderOf(partition) is not { Node: { HasExpired: false } node, Epoch: var epoch } || epoch < knownEpoch
            || brokers.Find(node.NodeId) is not { } leader || (leader.Id == brokers.Self.Id && !isLedHere))
        {
            return null;
        }
        _named.Add(leader);
        return (leader.Id, (int)epoch);
    }
}
