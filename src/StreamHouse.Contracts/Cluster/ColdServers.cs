using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Cluster;

/// <summary>The cold servers that take readers, in one view of the cluster. There are none until all servers know the feature. Immutable.</summary>
public sealed class ColdServers
{
    private readonly ClusterNode[] _servers = [];
    private readonly HashSet<string> _otherAddresses = new(StringComparer.OrdinalIgnoreCase);

    /// <param name="view">The view.</param>
    public ColdServers(IClusterView view)
    {
        ArgumentNullException.ThrowIfNull(view);
        View = view;
        if (view.Nodes.Any(static n => n.Session.IsCold))
        {
            _servers = [.. view.Nodes.Where(static n => n is { Session.IsCold: true, IsDraining: false, HasExpired: false })];
            _otherAddresses.UnionWith(view.Nodes.Where(static n => !n.Session.IsCold).SelectMany(static n => n.Session.Endpoints.Values));
        }
    }

    /// <summary>The view.</summary>
    public IClusterView View { get; }

    /// <summary>Whether no server takes readers.</summary>
    public bool IsEmpty => _servers.Length == 0;

    /// <summary>
    /// Chooses the server for the old records of a partition. A partition keeps its server while others come and go, so that the caches stay useful.
    /// </summary>
    /// <param name="partition">The partition.</param>
    /// <param name="endpoint">The reader's listener, as a key of <see cref="Session.Endpoints"/>.</param>
    /// <param name="zone">The reader's zone. Servers in other zones count only if it has none.</param>
    /// <returns>Null if no server has an address of its own for this listener.</returns>
    public ClusterNode? Choose(TopicPartition partition, string endpoint, string zone)
    {
        ClusterNode? best = null;
        (bool IsNear, ulong Score) highest = default;
        foreach (ClusterNode server in _servers)
        {
            if (server.Session.Endpoints.TryGetValue(endpoint, out string? address) && !_otherAddresses.Contains(address))
            {
                ulong score = StableHash.Mix(StableHash.Of(partition) ^ StableHash.Mix((ulong)server.NodeId + 1));
                (bool, ulong) rank = (server.Session.Zone == zone, score);
                if (best is null || rank.CompareTo(highest) > 0)
                {
                    (best, highest) = (server, rank);
                }
            }
        }
        return best;
    }

    /// <summary>Lists what <see cref="Choose"/> returns for any zone.</summary>
    public IEnumerable<ClusterNode> ChooseForAllZones(TopicPartition partition, string endpoint) =>
        _servers.DistinctBy(static s => s.Session.Zone).Select(s => Choose(partition, endpoint, s.Session.Zone)).OfType<ClusterNode>();
}
