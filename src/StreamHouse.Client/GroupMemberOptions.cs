using System.ComponentModel;
using Microsoft.Extensions.Configuration;

namespace StreamHouse.Client;

/// <summary>Settings of a <see cref="Consumer"/> as a group member. They apply once it subscribes.</summary>
public sealed record GroupMemberOptions
{
    /// <summary>
    /// Assignment strategies, best first. The group uses one that all members support; if there is none, joining fails. Members keep reading during a
    /// rebalance only if all strategies here are cooperative. Default cooperative-sticky.
    /// </summary>
    [ConfigurationKeyName("Strategies of the program")]
    public IReadOnlyList<AssignmentStrategy> Strategies { get; init; } = [AssignmentStrategy.CooperativeSticky];

    /// <summary>
    /// Sets <see cref="Strategies"/> from configuration. It always reads as empty, because the binder adds its items to those of a property. It takes
    /// names, because the binder drops a misspelt item of an enum in silence.
    /// </summary>
    [ConfigurationKeyName(nameof(Strategies))]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public IReadOnlyList<string> ConfiguredStrategies
    {
        get => [];
        init => Strategies = value is not { Count: > 0 } ? Strategies :
        [
            .. value.Select(name => Enum.TryParse(name?.Replace("-", "", StringComparison.Ordinal), ignoreCase: true, out AssignmentStrategy known)
                ? known
                : throw new ArgumentException($"'{name}' is not a strategy. Write {string.Join(", ", Enum.GetNames<AssignmentStrategy>())}.")),
        ];
    }

    /// <summary>
    /// Makes this a static member with a name that is unique in the group. If it restarts within <see cref="SessionTimeout"/>, it gets its partitions
    /// back without a rebalance. Disposing of it does not leave the group. Null for a dynamic member.
    /// </summary>
    public string? InstanceId { get; init; }

    /// <summary>A name for people, shown with the member. Default <c>streamhouse</c>.</summary>
    public string ClientId { get; init; } = "streamhouse";

    /// <summary>
    /// How long the server waits for a heartbeat before it reassigns the partitions. Default 45 s; the server accepts 6 s to 30 min.
    /// </summary>
    public TimeSpan SessionTimeout { get; init; } = TimeSpan.FromSeconds(45);

    /// <summary>The time between heartbeats, at most a third of <see cref="SessionTimeout"/>. Default 3 s.</summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>
    /// How long a rebalance waits for a member to finish its current record or batch, and how long a member may take to request the next one before
    /// its partitions are reassigned. Default 5 minutes.
    /// </summary>
    public TimeSpan RebalanceTimeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Whether to commit automatically: every <see cref="AutoCommitInterval"/>, before partitions are released, and on disposal. A record or batch
    /// counts as processed when the next one is requested. Default true.
    /// </summary>
    public bool AutoCommit { get; init; } = true;

    /// <summary>The time between automatic commits. Default 5 s.</summary>
    public TimeSpan AutoCommitInterval { get; init; } = TimeSpan.FromSeconds(5);

    internal bool IsCooperative => Strategies.All(strategy => strategy == AssignmentStrategy.CooperativeSticky);

    internal void Validate()
    {
        ArgumentOutOfRangeException.ThrowIfZero(Strategies.Count);
        if (Strategies.Distinct().Count() < Strategies.Count || !Strategies.All(Enum.IsDefined))
        {
            throw new ArgumentException("A strategy is repeated or unknown.", nameof(Strategies));
        }
        if (InstanceId is { Length: 0 })
        {
            throw new ArgumentException("The instance id must not be empty. Use null for a dynamic member.", nameof(InstanceId));
        }
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(HeartbeatInterval, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(SessionTimeout, 3 * HeartbeatInterval);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(RebalanceTimeout, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(SessionTimeout, TimeSpan.FromDays(1));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(RebalanceTimeout, TimeSpan.FromDays(1));
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(AutoCommitInterval, TimeSpan.Zero);
    }
}
