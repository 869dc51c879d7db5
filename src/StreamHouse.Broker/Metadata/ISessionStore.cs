using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Metadata;

/// <summary>
/// Stores sessions, which show which processes are running. A process may hold leases only while its session exists. Every change of topics, sessions,
/// leases and settings raises the cluster's version, in the order in which the changes take effect. So processes can follow the changes.
/// </summary>
public interface ISessionStore
{
    /// <summary>Returns the permanent number of an agent, from 1. An agent without a number gets the next one.</summary>
    Task<int> NumberAgentAsync(string agentId, CancellationToken ct);

    /// <summary>
    /// Registers a running process, and ends older sessions of the same agent. A session with a null time-to-live never expires: the lock on the data
    /// folder proves that its process is the only one.
    /// </summary>
    /// <returns>The agent's permanent number, from 1.</returns>
    /// <exception cref="Cluster.RegistrationRefusedException">
    /// <see cref="Session.SharedSettings"/> differ from those of other processes. Sessions that have expired count too. Or
    /// another process is running at one of the addresses.
    /// </exception>
    /// <exception cref="Cluster.ClusterOccupiedException">
    /// Other processes are registered, and they or this one must be alone. Sessions that have expired count too.
    /// </exception>
    Task<int> RegisterSessionAsync(Session session, TimeSpan? timeToLive, CancellationToken ct);

    /// <summary>Renews a session. An expired session is revived, unless another process has ended it.</summary>
    Task<SessionRenewal> RenewSessionAsync(Guid incarnation, TimeSpan timeToLive, SessionReport report, CancellationToken ct);

    /// <summary>Releases all leases of a session and removes the session. Called by its own process, or for a process that is proven dead.</summary>
    /// <returns>False if the session had ended before.</returns>
    Task<bool> CloseSessionAsync(Guid incarnation, CancellationToken ct);

    /// <summary>
    /// Ends the expired sessions of the caller's agent group.
    /// Does nothing unless the caller's own session has been renewed without a gap for <paramref name="steadyFor"/>: after an
    /// outage of the store, all sessions have expired although their processes run.
    /// </summary>
    /// <returns>The number of ended sessions.</returns>
    Task<int> EndExpiredSessionsAsync(Guid me, TimeSpan steadyFor, CancellationToken ct);

    /// <summary>
    /// Marks an agent as draining, or not. A draining process hands its partitions to others. The mark lasts until the agent's next start, even if its
    /// process gets a new session.
    /// </summary>
    /// <returns>False if there is no such agent, or if it has no session and should drain.</returns>
    Task<bool> SetDrainingAsync(string agentId, bool draining, CancellationToken ct);

    /// <summary>
    /// Drains an agent because its process cannot write objects, or ends this. The agent then continues to drain only if an operator has drained it.
    /// </summary>
    /// <returns>False if the agent has no session.</returns>
    Task<bool> SetImpairedAsync(string agentId, bool impaired, CancellationToken ct);

    /// <summary>All registered processes, in the order of their numbers.</summary>
    Task<IReadOnlyList<ClusterNode>> ListNodesAsync(CancellationToken ct);

    /// <summary>Reads the changes after a version. Costs one statement if there are none.</summary>
    /// <param name="version">The version of the last result, or 0 to read everything.</param>
    Task<ClusterChanges> ReadChangesAsync(long version, CancellationToken ct);
}

/// <summary>The result of a renewal.</summary>
/// <param name="Outcome">What happened.</param>
/// <param name="Leases">After a revival, the leases that the session still holds.</param>
public sealed record SessionRenewal(RenewalOutcome Outcome, IReadOnlyList<Lease> Leases)
{
    /// <summary>The session continues.</summary>
    public static SessionRenewal Renewed { get; } = new(RenewalOutcome.Renewed, []);

    /// <summary>The session has ended.</summary>
    public static SessionRenewal Ended { get; } = new(RenewalOutcome.Ended, []);
}

/// <summary>See <see cref="SessionRenewal"/>.</summary>
public enum RenewalOutcome
{
    /// <summary>The session continues.</summary>
    Renewed,

    /// <summary>The session had expired, but no process had ended it. It continues with the leases that it still holds.</summary>
    Revived,

    /// <summary>The session has ended. Its incarnation must not be used again.</summary>
    Ended,
}

/// <summary>The changes since a version.</summary>
/// <param name="Version">The cluster's version. The result includes all changes up to it.</param>
/// <param name="HasExpiredSessions">Whether some sessions have expired and must be ended.</param>
public sealed record ClusterChanges(long Version, bool HasExpiredSessions)
{
    /// <summary>The agent groups of the expired sessions.</summary>
    public IReadOnlyList<string> GroupsWithExpired { get; init; } = [];

    /// <summary>All sessions. Null if the version has not changed; then there are no other changes either.</summary>
    public IReadOnlyList<ClusterNode>? Nodes { get; init; }

    /// <summary>All holders of replicas. Null if the version has not changed.</summary>
    public IReadOnlyList<ReplicaHolder>? Holders { get; init; }

    /// <summary>Topics that were created or changed.</summary>
    public IReadOnlyList<TopicDescription> Topics { get; init; } = [];

    /// <summary>Topics that were deleted.</summary>
    public IReadOnlyList<TopicId> DeletedTopics { get; init; } = [];

    /// <summary>Lease rows of live topics whose epoch, holder, successor or preference has changed. Committed offsets do not count as a change.</summary>
    public IReadOnlyList<Lease> Leases { get; init; } = [];

    /// <summary>All settings of the cluster. Null if the version has not changed, or if <see cref="ChangedSettings"/> is enough.</summary>
    public IReadOnlyDictionary<string, string>? Settings { get; init; }

    /// <summary>The settings that have changed. A removed one has no value. Null while a server before 0.7 may read this.</summary>
    public IReadOnlyDictionary<string, string?>? ChangedSettings { get; init; }
}
