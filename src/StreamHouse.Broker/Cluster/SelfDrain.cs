using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Health;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Broker.Cluster;

/// <summary>
/// Drains this process while it cannot write objects but others can. If the object store fails for all, moving partitions would not help.
/// </summary>
internal sealed class SelfDrain(ISessionStore store, StoreHealth health, ClusterMembership options, TimeProvider clock, ILogger logger)
{
    /// <summary>How long writes must have failed here.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>How long after the first failure here another process must have written. An outage does not reach all processes at the same moment.</summary>
    private static readonly TimeSpan Spread = TimeSpan.FromSeconds(5);

    /// <summary>How recently another process must have written. Idle processes write a small object about once a minute.</summary>
    private static readonly TimeSpan Recent = TimeSpan.FromMinutes(2);

    private volatile bool _gaveUp;
    private bool _hasMarked;

    /// <summary>Whether others can write objects, but this process cannot.</summary>
    public bool CannotWrite => _gaveUp && health.AnyFault is not null;

    /// <summary>Checks once whether to drain, or to take partitions again.</summary>
    public async Task CheckAsync(CancellationToken ct)
    {
        if (health.AnyFault is not { } fault)
        {
            await ReturnAsync(ct);
            return;
        }
        if (!_gaveUp && clock.GetElapsedTime(fault.Since) <= Patience)
        {
            return;
        }
        IReadOnlyList<ClusterNode> nodes = await store.ListNodesAsync(ct);
        if (!_gaveUp)
        {
            TimeSpan failing = clock.GetElapsedTime(fault.Since);
            if (!nodes.Any(n => CanWrite(n, failing)))
            {
                return;
            }
            Log.CannotWrite(logger, fault.Error.Message);
            _gaveUp = true;
        }

        // Mark it again after a new session, or after an operator has ended a drain.
        if (nodes.Any(n => n.AgentId == options.AgentId && !n.IsDraining))
        {
            // Note it before the call, because the reply may get lost.
            _hasMarked = true;
            await store.SetImpairedAsync(options.AgentId, impaired: true, ct);
        }
    }

    private bool CanWrite(ClusterNode node, TimeSpan failing) =>
        node.AgentId != options.AgentId && node.Session.AgentGroup == options.AgentGroup && !node.HasExpired
        && node.Report.ObjectWrittenAgo is { } ago && ago < Recent && ago < failing - Spread;

    // A failed upload is repeated until it succeeds, even if its partitions have moved. A health check would prove less, because it only reads.
    private async Task ReturnAsync(CancellationToken ct)
    {
        if (_hasMarked)
        {
            await store.SetImpairedAsync(options.AgentId, impaired: false, ct);
            _hasMarked = false;
        }
        if (_gaveUp)
        {
            _gaveUp = false;
            Log.CanWriteAgain(logger);
        }
    }
}
