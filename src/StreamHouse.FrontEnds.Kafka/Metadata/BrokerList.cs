using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.FrontEnds.Kafka.Metadata;

/// <summary>The brokers as one client sees them at one moment.</summary>
/// <param name="Cluster">The cluster. Null for a unified server.</param>
/// <param name="Self">The server that answers.</param>
/// <param name="Brokers">All brokers.</param>
internal sealed record BrokerList(IClusterView? Cluster, KafkaBroker Self, IReadOnlyList<KafkaBroker> Brokers)
{
    private readonly string[] _zones = [.. Brokers.Select(b => b.Zone).OfType<string>().Distinct()];
    private ColdServers? _cold;

    /// <summary>The name of the client's listener.</summary>
    public string Listener { get; init; } = "";

    /// <summary>
    /// The API servers that clients see as leaders and coordinators. Null if clients connect to the real leaders. With API servers, clients get no
    /// leader epochs, because a partition can change its API server without a new epoch.
    /// </summary>
    public IReadOnlyList<KafkaBroker>? Forwarders { get; init; }

    /// <summary>Whether the server that answers has stepped aside. See <see cref="ICluster.HasSteppedAside"/>.</summary>
    public bool HasSteppedAside { get; init; }

    /// <summary>The id of the server that answers, if it drains and must send the consumers of its zone away. Otherwise null.</summary>
    public int? LeavingReader { get; init; }

    /// <summary>The broker for the requests of admin clients. Every server in service can answer them.</summary>
    public KafkaBroker Controller => HasSteppedAside ? Brokers.FirstOrDefault(b => b.IsLive) ?? Self : Self;

    /// <summary>Finds the coordinator of a consumer group. Null if the group has none that the client can reach at the moment.</summary>
    /// <param name="shard">The group's shard.</param>
    public KafkaBroker? FindCoordinator(TopicPartition? shard) =>
        Cluster is null ? Self
        : shard is not { } known ? null
        : Forwarders is not null ? Share(Forwarders, known)
        : Cluster.LeaderOf(known).Node is { } leader ? Find(leader.NodeId)
        : null;

    /// <summary>Finds the leader of a partition.</summary>
    /// <param name="partition">The partition's state in this process.</param>
    /// <returns>The broker, or null if there is no leader that the client can reach; and the leader epoch.</returns>
    public (KafkaBroker? Broker, long Epoch) LeaderOf(PartitionStatus partition)
    {
        if (Cluster is null)
        {
            return (partition.Online ? Self : null, partition.LeaderEpoch);
        }
        if (Forwarders is not null)
        {
            return (Share(Forwarders, partition.Partition), -1);
        }
        PartitionLeader leader = Cluster.LeaderOf(partition.Partition);
        return (leader.Node is { } node ? Find(node.NodeId) : null, leader.Epoch);
    }

    /// <summary>
    /// Finds the broker that serves a partition to the consumers of a zone (KIP-392). A zone has only one for each partition, so that it reads and
    /// caches the objects once. Another broker takes over only if this one leaves, or if a new broker gets its share of the partitions.
    /// </summary>
    /// <returns>
    /// The broker. Null if the leader is in that zone, or if no broker there can read the partition. A <see cref="LeavingReader"/> names the leader
    /// then, because librdkafka stays with a reader that only returns errors.
    /// </returns>
    public KafkaBroker? FindReader(TopicPartition partition, string zone)
    {
        KafkaBroker? reader = FindInZone(partition, zone);
        if (LeavingReader is not { } leaving)
        {
            return reader;
        }
        reader ??= LeaderOf(PartitionStatus.Offline(partition)).Broker;
        return reader?.Id == leaving ? null : reader;
    }

    /// <summary>
    /// The brokers that serve reads of a partition: its leader, one in each other zone, and its cold servers. Consumers only read from
    /// brokers in this list.
    /// </summary>
    public int[] ReplicasOf(TopicPartition partition, KafkaBroker leader) => WithColdServers(
        partition,
        _zones.Length < 2 ? [leader.Id]
        : [leader.Id, .. _zones.Where(z => z != leader.Zone).Select(z => FindInZone(partition, z)).OfType<KafkaBroker>().Select(r => r.Id)]);

    /// <summary>Adds the cold servers to which a consumer of the partition can be sent: one in each zone.</summary>
    public int[] WithColdServers(TopicPartition partition, int[] replicas)
    {
        if (Cluster is null || (_cold ??= new ColdServers(Cluster)).IsEmpty)
        {
            return replicas;
        }
        string endpoint = KafkaBroker.EndpointOf(Listener);
        IEnumerable<KafkaBroker?> cold = _cold.ChooseForAllZones(partition, endpoint).Select(server => FindAt(server.Session.Endpoints[endpoint]));
        return [.. replicas.Union(cold.OfType<KafkaBroker>().Select(b => b.Id))];
    }

    /// <summary>Finds the broker at an advertised address. Null if the client cannot reach it.</summary>
    public KafkaBroker? FindAt(string address)
    {
        KafkaBroker wanted = KafkaBroker.At(0, address, "");
        return Brokers.FirstOrDefault(b => b.Port == wanted.Port && b.Host.Equals(wanted.Host, StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>The replicas of a quorum partition. Null for other durabilities, and if clients see only API servers.</summary>
    public PartitionReplicas? FindReplicas(TopicPartition partition) => Forwarders is null ? Cluster?.ReplicasOf(partition) : null;

    /// <summary>Lists the holders of replicas that are stopped. Kafka calls such brokers fenced.</summary>
    public IEnumerable<KafkaBroker> FindStopped(string listener) => Forwarders is not null || Cluster is null ? []
        : Cluster.Holders.Where(h => Find(h.NodeId) is null).DistinctBy(h => h.NodeId)
            .Select(h => KafkaBroker.Find(h.NodeId, h.Endpoints, listener, h.Zone)).OfType<KafkaBroker>();

    /// <summary>Finds a broker by its id. Null if the client cannot reach it.</summary>
    public KafkaBroker? Find(int id)
    {
        for (int i = 0; i < Brokers.Count; i++)
        {
            if (Brokers[i].Id == id)
            {
                return Brokers[i];
            }
        }
        return null;
    }

    private KafkaBroker? FindInZone(TopicPartition partition, string zone)
    {
        Session? leader = Cluster?.LeaderOf(partition).Node?.Session;
        if (Forwarders is null && (leader is null || leader.Zone == zone))
        {
            return null;
        }

        // Consumers read only from the replicas that the metadata lists.
        int[]? replicas = FindReplicas(partition)?.IdsOf(static r => r.IsInSync && !r.IsRemoving);
        KafkaBroker? best = null;
        ulong order = StableHash.Of(partition);
        ulong highest = 0;
        for (int i = 0; i < Brokers.Count; i++)
        {
            if (Brokers[i] is { IsLive: true, IsCold: false } reader && reader.Zone == zone && (replicas is null || replicas.Contains(reader.Id)))
            {
                ulong score = StableHash.Mix(order ^ StableHash.Mix((ulong)reader.Id + 1));
                if (best is null || score > highest)
                {
                    (best, highest) = (reader, score);
                }
            }
        }
        return best;
    }

    // Servers with the same list make the same choice. The partitions of a topic are spread over the API servers.
    private static KafkaBroker Share(IReadOnlyList<KafkaBroker> brokers, TopicPartition partition) =>
        brokers[(int)(((uint)partition.Topic.Value.GetHashCode() + (uint)partition.Partition) % (uint)brokers.Count)];
}
