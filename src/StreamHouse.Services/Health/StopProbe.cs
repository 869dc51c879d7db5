using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Services.Logs;

namespace StreamHouse.Services.Health;

/// <summary>Checks whether this node of a Raft cluster may restart. Its callers need no login, so only the log has the reasons.</summary>
internal sealed class StopProbe
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan CacheTime = TimeSpan.FromMilliseconds(500);

    private readonly Reused<string?> _obstacles;
    private readonly LogThrottle _refusals;
    private readonly ILogger _log;

    public StopProbe(ICluster cluster, INodeAdmin nodes, string name, TimeProvider clock, ILogger log)
    {
        _obstacles = new(() => FindObstaclesAsync(cluster, nodes, name, clock), CacheTime, clock);
        _refusals = new(clock);
        _log = log;
    }

    public async Task<bool> MayStopAsync()
    {
        string? obstacles = await _obstacles.ReadAsync();
        if (obstacles is not null && _refusals.TryEnter())
        {
            _log.MayNotStop(obstacles);
        }
        return obstacles is null;
    }

    private static async Task<string?> FindObstaclesAsync(ICluster cluster, INodeAdmin nodes, string name, TimeProvider clock)
    {
        using CancellationTokenSource timeout = new(Timeout, clock);
        try
        {
            NodeCheck verdict = (await cluster.CheckNodesAsync(nodes, name, timeout.Token))[0];
            return verdict.MayStop ? null : string.Join(' ', verdict.Obstacles.Where(o => o.BlocksStop).Select(o => o.Detail));
        }
        catch (BrokerException e)
        {
            // The cluster does not know the name of an API server, or of a node that has left.
            return e.Code == BrokerErrorCode.InvalidRequest ? null : e.Message;
        }
        catch (OperationCanceledException)
        {
            return "The other nodes have not responded in time.";
        }
    }
}
