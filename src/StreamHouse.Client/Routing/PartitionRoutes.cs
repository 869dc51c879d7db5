using System.Collections.Concurrent;

namespace StreamHouse.Client.Routing;

/// <summary>Remembers the leader of each partition that servers have named. Thread-safe.</summary>
/// <param name="firstShare">
/// The <see cref="Turn.Share"/> of the first partition. Clients choose it at random, so that they do not all prefer the same server.
/// </param>
internal sealed class PartitionRoutes(int firstShare)
{
    private readonly ConcurrentDictionary<TopicPartition, Route> _routes = new();
    private volatile bool _isCluster;
    private int _nextShare = firstShare;

    /// <summary>Whether the servers form a cluster. A server that runs alone names no leaders.</summary>
    public bool IsCluster => _isCluster;

    /// <summary>The addresses of all known leaders.</summary>
    public IEnumerable<string> Servers => _routes.Values.Select(r => r.Leader).OfType<string>();

    /// <summary>Returns the address of a partition's leader, or null if it is not known.</summary>
    public string? Find(TopicPartition partition) => _routes.TryGetValue(partition, out Route? route) ? route.Leader : null;

    /// <summary>Returns the partition's turn, which selects the server for its requests while its leader is not known.</summary>
    public Turn TurnOf(TopicPartition partition) => GetOrAdd(partition).Turn;

    /// <summary>Stores the leader of a partition.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="server">The leader's address. Empty if there is no leader.</param>
    public void Learn(TopicPartition partition, string server)
    {
        if (server.Length > 0)
        {
            _isCluster = true;
            GetOrAdd(partition).Leader = server;
        }
        else if (_routes.TryGetValue(partition, out Route? route))
        {
            route.Leader = null;
        }
    }

    /// <summary>Forgets which partitions a server leads. Returns false if it was not known to lead any.</summary>
    public bool ForgetServer(string server)
    {
        bool isAny = false;
        foreach ((_, Route route) in _routes)
        {
            if (route.Leader == server)
            {
                route.Leader = null;
                isAny = true;
            }
        }
        return isAny;
    }

    /// <summary>Chooses the server for a batch. Call <see cref="Leave"/> with the result when the batch has an answer.</summary>
    /// <remarks>While batches of a partition are in flight, further ones go to the same server. Otherwise they could overtake each other.</remarks>
    public Route Enter(TopicPartition partition)
    {
        Route route = GetOrAdd(partition);
        lock (route)
        {
            if (route.InFlight++ == 0)
            {
                (route.InUse, route.Connection) = (route.Leader, null);
            }
        }
        return route;
    }

    /// <summary>Notes the answer to a batch.</summary>
    public static void Leave(Route route)
    {
        lock (route)
        {
            route.InFlight--;
        }
    }

    private Route GetOrAdd(TopicPartition partition) =>
        _routes.GetOrAdd(partition, static (_, routes) => new Route(new Turn(Interlocked.Increment(ref routes._nextShare)) { Returns = true }), this);

    /// <summary>The way to one partition.</summary>
    /// <param name="turn">Selects the server while the leader is not known.</param>
    internal sealed class Route(Turn turn)
    {
        /// <summary>The address of the leader that was named last. Null if it is not known.</summary>
        public volatile string? Leader;

        public Turn Turn => turn;

        /// <summary>The address that batches are sent to now. Null for any server.</summary>
        public string? InUse { get; set; }

        /// <summary>The connection of the batches in flight. Null for the first one.</summary>
        public ServerConnection? Connection { get; set; }

        /// <summary>Number of batches without an answer.</summary>
        public int InFlight { get; set; }
    }
}
