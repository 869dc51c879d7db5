using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Broker.Cluster;

/// <summary>
/// A process's session in the metadata. Other processes may end it when it has expired by the store's clock. The process itself knows from its own
/// monotonic clock how long it cannot have expired. The two clocks need not agree.
/// </summary>
internal sealed class ProcessSession(
    ISessionStore store, ClusterMembership options, Leadership leadership, IRandomSource random, TimeProvider clock, ILogger logger)
    : IRenewedSession
{
    private readonly Lock _lock = new();
    private IReadOnlyDictionary<string, string> _endpoints = new Dictionary<string, string>();
    private HashSet<Guid> _unreachableTold = [];
    private long _renewedAt = clock.GetTimestamp();
    private bool _registered;
    private bool _wasRegistered;
    private Guid? _givenUp;

    /// <summary>This process's log of replicas, if it has one. Set it before the registration.</summary>
    public (int Id, string Address) Holder { get; set; } = (0, "");

    /// <summary>True while the session cannot have expired. The time counts from when the last successful renewal was sent.</summary>
    public bool IsSure
    {
        get
        {
            lock (_lock)
            {
                return _registered && clock.GetElapsedTime(_renewedAt) < options.SessionTimeToLive;
            }
        }
    }

    /// <summary>Whether the process has just started, and has not registered yet.</summary>
    public bool IsJoining => !Volatile.Read(ref _wasRegistered) && !IsSure && SinceRenewal < options.SessionTimeToLive;

    /// <summary>Time since the last successful renewal was sent, or since the start.</summary>
    public TimeSpan SinceRenewal => clock.GetElapsedTime(Interlocked.Read(ref _renewedAt));

    /// <summary>Whether <see cref="TryGiveUp"/> has succeeded for an incarnation.</summary>
    public bool HasGivenUp(Guid incarnation)
    {
        lock (_lock)
        {
            return _givenUp == incarnation;
        }
    }

    /// <summary>Never trusts an incarnation's session again, whatever its renewals return. Others may then end it at any time.</summary>
    /// <returns>False if the session was renewed meanwhile.</returns>
    public bool TryGiveUp(Guid incarnation)
    {
        lock (_lock)
        {
            if (clock.GetElapsedTime(_renewedAt) < options.SessionTimeToLive)
            {
                return false;
            }
            _givenUp = incarnation;
            return true;
        }
    }

    /// <summary>Registers the current incarnation for the first time.</summary>
    /// <param name="endpoints">See <see cref="Session.Endpoints"/>.</param>
    /// <param name="ct">Cancels the call.</param>
    public Task RegisterAsync(IReadOnlyDictionary<string, string> endpoints, CancellationToken ct)
    {
        _endpoints = endpoints;
        return RegisterAsync(ct);
    }

    /// <summary>Renews the session, or registers it if it is not registered yet.</summary>
    /// <param name="report">Information for the other processes.</param>
    /// <param name="partitions">Closes partitions whose leases are lost.</param>
    /// <param name="ct">Cancels the call.</param>
    /// <exception cref="SupersededException">A newer process of this agent runs, so this one must end.</exception>
    /// <exception cref="ClusterOccupiedException">A unified server has taken over the cluster, so this process must end.</exception>
    public async Task RenewAsync(SessionReport report, ILeasedPartitions partitions, CancellationToken ct)
    {
        try
        {
            if (!_registered)
            {
                await RegisterAsync(ct);
                return;
            }
            if (HasGivenUp(leadership.Incarnation))
            {
                // The renewal below then finds that the session has ended, and registers a new one.
                await store.CloseSessionAsync(leadership.Incarnation, ct);
            }
            long sent = clock.GetTimestamp();
            HashSet<Guid> unreachable = [.. report.Unreachable];
            SessionRenewal renewal = await store.RenewSessionAsync(
                leadership.Incarnation, options.SessionTimeToLive, report with { IsNews = !unreachable.SetEquals(_unreachableTold) }, ct);
            if (renewal.Outcome == RenewalOutcome.Ended)
            {
                await ThrowIfSupersededAsync(ct);
                Log.SessionEnded(logger, leadership.Incarnation);
                Replace(partitions);
                await RegisterAsync(ct);
                return;
            }
            if (renewal.Outcome == RenewalOutcome.Revived)
            {
                // Close lost partitions first. After the renewal, the process trusts the leases of all open partitions.
                partitions.CloseAllBut(renewal.Leases);
                Log.SessionRevived(logger, renewal.Leases.Count);
            }
            _unreachableTold = unreachable;
            Renewed(sent);
        }
        catch (IOException e)
        {
            Log.RenewalUnanswered(logger, e.Message);
            if (!_registered)
            {
                // The registration may have succeeded, so this incarnation cannot be registered again.
                Replace(partitions);
            }
        }
    }

    private async Task RegisterAsync(CancellationToken ct)
    {
        Session session = options.Describe(leadership.Incarnation, _endpoints) with
        {
            IsContinued = _wasRegistered, Holder = Holder.Id, HolderAddress = Holder.Address,
        };
        Renewed(await Registration.RunAsync(store, session, options, clock, logger, ct));
        _wasRegistered = true;
        _unreachableTold = [];
    }

    private async Task ThrowIfSupersededAsync(CancellationToken ct)
    {
        foreach (ClusterNode node in await store.ListNodesAsync(ct))
        {
            if (node.AgentId == options.AgentId)
            {
                throw new SupersededException(
                    $"A newer process with the agent id '{options.AgentId}' has started ({node.Describe()}), so this one ends. Give each process its own id.");
            }
        }
    }

    private void Renewed(long sent)
    {
        lock (_lock)
        {
            (_renewedAt, _registered) = (_givenUp == leadership.Incarnation ? _renewedAt : sent, true);
        }
    }

    private void Replace(ILeasedPartitions partitions)
    {
        leadership.Replace(random.NextGuid(), () => partitions.CloseAllBut([]));
        lock (_lock)
        {
            _registered = false;
        }
    }
}

/// <summary>The partitions that a process leads under its leases.</summary>
internal interface ILeasedPartitions
{
    /// <summary>Closes the open partitions whose leases are not in the list.</summary>
    void CloseAllBut(IReadOnlyList<Lease> held);
}

/// <summary>
/// A newer process with the same agent id has started. This one must end and not register again. Otherwise the two would keep ending each other's sessions.
/// </summary>
public sealed class SupersededException(string message) : Exception(message);
