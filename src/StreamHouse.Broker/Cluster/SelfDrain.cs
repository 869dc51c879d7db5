using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Health;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Broker.Cluster;

/// <summary>
/// Drains this process while it cannot use the object store but others can. If the store fails for all, moving partitions would not help. It asks the
/// others to try the store. If none answers, it goes by the last writes that they have reported in their sessions.
/// </summary>
internal sealed class SelfDrain(ISessionStore store, StoreHealth health, ClusterMembership options, TimeProvider clock, ILogger logger)
{
    /// <summary>How long the store must have failed here.</summary>
    private static readonly TimeSpan FailingMin = TimeSpan.FromSeconds(6);

    /// <summary>How long the others must succeed meanwhile. An outage does not reach all processes at the same moment.</summary>
    private static readonly TimeSpan SucceedingMin = TimeSpan.FromSeconds(2.5);

    /// <summary>After an outage for all, this process gets this long to recover. Its requests may wait on a dead connection.</summary>
    private static readonly (TimeSpan Reads, TimeSpan Writes) Recovery = (TimeSpan.FromSeconds(8), TimeSpan.FromSeconds(30));

    /// <summary>How long the store must have failed here if no other process answers.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>How long after the first failure here another process must have written. An outage does not reach all processes at the same moment.</summary>
    private static readonly TimeSpan Spread = TimeSpan.FromSeconds(5);

    /// <summary>How recently another process must have written. Idle processes write a small object about once a minute.</summary>
    private static readonly TimeSpan Recent = TimeSpan.FromMinutes(2);

    private volatile bool _gaveUp;
    private bool _hasMarked;
    private bool _wasOutageForAll;
    private long? _outageSeenAt;
    private (bool Succeed, long Since)? _others;

    /// <summary>Asks whether another process can use the store now. The result is null if none answers.</summary>
    public Func<CancellationToken, Task<bool?>>? AskOthers { get; init; }

    /// <summary>Whether others can use the store, but this process cannot.</summary>
    public bool HasGivenUp => _gaveUp;

    /// <summary>Whether others can write objects, but this process cannot.</summary>
    public bool CannotWrite => _gaveUp && health.AnyFault is not null;

    /// <summary>Checks once whether to drain, or to take partitions again.</summary>
    public async Task CheckAsync(CancellationToken ct)
    {
        if (health.OldestFault is not { } fault)
        {
            (_others, _wasOutageForAll) = (null, false);
            await ReturnAsync(ct);
            return;
        }
        if (!_gaveUp)
        {
            if (!await FailsAloneAsync(fault, ct) || health.OldestFault is null)
            {
                return;
            }
            Log.CannotUseObjects(logger, health.AnyFault is null ? "read" : "write", fault.Error.Message);
            _gaveUp = true;
        }
        IReadOnlyList<ClusterNode> nodes = await store.ListNodesAsync(ct);

        // Mark it again after a new session, or after an operator has ended a drain.
        if (nodes.Any(n => n.AgentId == options.AgentId && !n.IsDraining))
        {
            // Note it before the call, because the reply may get lost.
            _hasMarked = true;
            await store.SetImpairedAsync(options.AgentId, impaired: true, ct);
        }
    }

    private async Task<bool> FailsAloneAsync(UploadFault fault, CancellationToken ct)
    {
        long asked = clock.GetTimestamp();
        bool? answer = AskOthers is null ? null : await AskOthers(ct);
        TimeSpan failing = clock.GetElapsedTime(fault.Since);
        if (answer is not { } succeed)
        {
            _others = null;
            return failing > Patience && (await store.ListNodesAsync(ct)).Any(n => CanWrite(n, failing));
        }
        long since = _others is { } before && before.Succeed == succeed ? before.Since : asked;
        _others = (succeed, since);
        TimeSpan unchanged = clock.GetElapsedTime(since, asked);
        _outageSeenAt = !succeed && unchanged >= SucceedingMin ? asked : _outageSeenAt;

        // A request from the last moments of an outage may still hang, and show as a new fault after other requests have succeeded.
        _wasOutageForAll |= _outageSeenAt is { } seen && clock.GetElapsedTime(seen, fault.Since) < Spread;
        TimeSpan needed = !_wasOutageForAll ? SucceedingMin : health.ReadFault is null ? Recovery.Writes : Recovery.Reads;
        return succeed && failing >= FailingMin && unchanged >= needed;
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
            Log.CanUseObjectsAgain(logger);
        }
    }
}
