using StreamHouse.Contracts.Cluster;
using StreamHouse.FrontEnds.Kafka.Clients;

namespace StreamHouse.FrontEnds.Kafka.Metadata;

/// <summary>
/// The brokers that a Kafka client sees. A unified server is the only broker, at the address that the client has connected to. In a cluster, each process is
/// a broker, at the address that it advertises for the client's listener.
/// </summary>
internal sealed class BrokerDirectory(ICluster cluster, KafkaOptions options, Task? joining = null)
{
    private volatile ClusterNode? _lastOwnNode;

    /// <summary>Lists the brokers for a client, by their numbers.</summary>
    /// <param name="client">The client.</param>
    /// <param name="isFresh">See <see cref="ICluster.ReadAsync"/>.</param>
    /// <param name="clientZone">The zone that the client has named, or empty.</param>
    public async ValueTask<BrokerList> ListAsync(KafkaClient client, bool isFresh = false, string clientZone = "")
    {
        if (options.Leaders == KafkaLeaders.Api && joining is not null)
        {
            // Until it has joined, the only API server would list the agents. librdkafka hangs in a transaction when they vanish again.
            await joining;
        }
        KafkaBroker self = new(options.NodeId, client.AdvertisedHost, client.AdvertisedPort);
        return await cluster.ReadAsync(isFresh) is { } view ? List(view, self, client.Listener, clientZone) : new BrokerList(null, self, [self]);
    }

    /// <summary>Whether this is a cold server.</summary>
    public bool IsCold => cluster.View is { } view && FindOwnNode(view) is { Session.IsCold: true };

    /// <summary>Lists all brokers from memory. Null for a unified server.</summary>
    public BrokerList? ListKnown(KafkaClient client) =>
        cluster.View is { } view ? List(view, new KafkaBroker(options.NodeId, client.AdvertisedHost, client.AdvertisedPort), client.Listener) : null;

    /// <summary>Whether this server is in a zone, and serves its consumers.</summary>
    public bool IsIn(string zone) => cluster.View is { } view && FindOwnNode(view) is { IsDraining: false } own && own.Session.Zone == zone;

    /// <summary>Lists all brokers from memory. Null if no broker is in the given zone.</summary>
    public BrokerList? FindIn(string zone, KafkaClient client)
    {
        if (cluster.View is not { } view || !view.Nodes.Any(n => n.Session.Zone == zone))
        {
            return null;
        }
        BrokerList brokers = List(view, new KafkaBroker(options.NodeId, client.AdvertisedHost, client.AdvertisedPort), client.Listener);
        return FindOwnNode(view) is { IsDraining: true } own && own.Session.Zone == zone
            ? brokers with { LeavingReader = FindOwnId(client) } : brokers;
    }

    /// <summary>The id under which a client knows this server. API servers behind one address have the same.</summary>
    public int FindOwnId(KafkaClient client)
    {
        KafkaBroker? self = null;
        if (cluster.View is { } view)
        {
            // The id depends on the listed processes, so these must be the same as in List.
            IEnumerable<ClusterNode> listed = options.Leaders == KafkaLeaders.Api
                ? view.Nodes.Where(n => IsForwarder(n) || n.NodeId == options.NodeId) : view.Nodes;
            Find(listed, client.Listener, out self);
        }
        return self?.Id ?? options.NodeId;
    }

    private static bool IsForwarder(ClusterNode node) => node.Session.Capacity == 0 && !node.IsDraining;

    private BrokerList List(IClusterView view, KafkaBroker self, string listener, string clientZone = "")
    {
        if (options.Leaders == KafkaLeaders.Api)
        {
            List<KafkaBroker> all = Find(ListForwarders(view), listener, out KafkaBroker? me);

            // Clients must know the cold servers to follow a redirect, but use them for nothing else.
            List<KafkaBroker> servers = all.FindAll(static s => !s.IsCold);
            me = me is { IsCold: true } ? null : me;
            if (servers.Count > 0)
            {
                // Prefer the client's zone. Fall back to this server's zone, because the client or its load balancer has chosen this server.
                string? zone = servers.Exists(s => s.Zone == clientZone) ? clientZone : FindOwnNode(view)?.Session.Zone;
                List<KafkaBroker> near = servers.FindAll(s => s.Zone == zone);
                return new BrokerList(view, me ?? servers[0], all) { Forwarders = near.Count > 0 ? near : servers, Listener = listener };
            }
        }
        List<KafkaBroker> brokers = Find(view.Nodes, listener, out KafkaBroker? known);
        bool hasSteppedAside = cluster.HasSteppedAside;
        if (known is null && !hasSteppedAside)
        {
            // This server has not joined yet, but it can already answer.
            brokers.Add(self);
        }
        return new BrokerList(view, known ?? self, brokers) { HasSteppedAside = hasSteppedAside, Listener = listener };
    }

    // A stall can end the session of the only API server. It stays listed until it has a new one, or the agents would appear for that moment.
    private List<ClusterNode> ListForwarders(IClusterView view)
    {
        List<ClusterNode> forwarders = [.. view.Nodes.Where(IsForwarder)];
        if (FindOwnNode(view) is { } own)
        {
            _lastOwnNode = own;
        }
        else if (_lastOwnNode is { } last && IsForwarder(last) && !cluster.HasSteppedAside && forwarders.TrueForAll(static n => n.Session.IsCold))
        {
            forwarders.Add(last);
        }
        return forwarders;
    }

    private ClusterNode? FindOwnNode(IClusterView view)
    {
        for (int i = 0; i < view.Nodes.Count; i++)
        {
            if (view.Nodes[i].NodeId == options.NodeId)
            {
                return view.Nodes[i];
            }
        }
        return null;
    }

    // Omits processes that have no listener of this name. API servers that share the address of their load balancer are one broker, because clients
    // cannot tell them apart. It has the id of the address, which stays when servers come and go.
    private List<KafkaBroker> Find(IEnumerable<ClusterNode> nodes, string listener, out KafkaBroker? self)
    {
        List<KafkaBroker> brokers = [];
        Dictionary<string, int> byAddress = new(StringComparer.OrdinalIgnoreCase);
        string endpoint = KafkaBroker.EndpointOf(listener);
        int own = -1;
        foreach (ClusterNode node in nodes)
        {
            if (!node.Session.Endpoints.TryGetValue(endpoint, out string? address))
            {
                continue;
            }
            KafkaBroker broker = KafkaBroker.Of(node, address);
            if (!byAddress.TryGetValue(address, out int place))
            {
                byAddress.Add(address, place = brokers.Count);
                brokers.Add(broker);
            }
            else
            {
                brokers[place] = brokers[place].With(broker);
            }

            // The first server of an address may have come back as an agent, which needs its number.
            int id = node.BrokerIdAt(endpoint);
            if (node.BrokerIds is not null && id != brokers[place].Id && !nodes.Any(n => n.NodeId == id && n.Session.Capacity > 0))
            {
                brokers[place] = brokers[place] with { Id = id };
            }
            own = node.NodeId == options.NodeId ? place : own;
        }
        self = own < 0 ? null : brokers[own];
        return brokers;
    }
}
