using StreamHouse.Contracts;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Network;
using StreamHouse.Simulation.World.Nodes;

namespace StreamHouse.Simulation.Actors;

/// <summary>A client's access to the cluster. It has one connection at a time and switches to another node after a failure.</summary>
internal sealed class ClientLink(SimWorld world, SimProcess client)
{
    private static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(400);

    private SimConnection? _connection;
    private int _failures;

    /// <summary>Chooses the node of each new connection. Null for any of <see cref="SimWorld.Servers"/>.</summary>
    public Func<SimRandom, SimNode>? Route { get; set; }

    /// <summary>Whether any failure of a call fails the run.</summary>
    public bool ForbidsErrors { get; set; }

    /// <summary>The current connection. Opens a new one if the last one is broken.</summary>
    public SimConnection Connection => _connection is { IsOpen: true } open ? open : _connection = Open(_connection);

    /// <summary>Resets the number of failures. Call this after a success.</summary>
    public void Succeeded() => _failures = 0;

    /// <summary>Waits a little and switches to another connection.</summary>
    public async Task AfterFailureAsync()
    {
        if (ForbidsErrors)
        {
            throw new InvariantException($"{client.Name} has seen an error, although all changes were planned.");
        }
        _failures = Math.Min(_failures + 1, 6);
        await Task.Delay(client.Random.Duration(TimeSpan.FromMilliseconds(1 << _failures), PauseMax), client.Clock);
        _connection = Open(null);
    }

    /// <summary>Switches to a certain node. An open connection to it stays, so that requests keep their order.</summary>
    public void ConnectTo(SimNode node) =>
        _connection = _connection is { IsOpen: true } open && open.Node == node ? open : new SimConnection(world.Network, client, node);

    /// <summary>
    /// Whether the node may not know this topic or partition: it is being deleted, or another node has just created it.
    /// </summary>
    public bool MayBeUnknown(BrokerErrorCode error, PartitionModel log) =>
        error switch
        {
            BrokerErrorCode.UnknownTopic => log.Deleted || world.Nodes.Count > 1,
            BrokerErrorCode.UnknownPartition => world.Nodes.Count > 1,
            _ => false,
        };

    private SimConnection Open(SimConnection? same) =>
        new(world.Network, client,
            Route is not null ? Route(client.Random) : same is null || client.Random.Chance(0.3) ? client.Random.Pick(world.Servers) : same.Node);

    /// <summary>Whether a failed call may be retried: it did not arrive, or the engine's error is retriable.</summary>
    public static bool IsFailure(Exception e) => e is SimNetworkException || (e is BrokerException known && known.Code.IsRetriable());
}
