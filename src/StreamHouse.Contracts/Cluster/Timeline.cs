namespace StreamHouse.Contracts.Cluster;

/// <summary>What has changed in a cluster.</summary>
/// <param name="Since">The timeline knows nothing before this time.</param>
/// <param name="Events">The events, the oldest first. At most <see cref="EventsMax"/>.</param>
public sealed record Timeline(DateTimeOffset Since, IReadOnlyList<TimelineEvent> Events)
{
    /// <summary>The number of events that a server keeps.</summary>
    public const int EventsMax = 500;
}

/// <summary>The kinds of <see cref="TimelineEvent"/>.</summary>
public enum TimelineKind
{
    /// <summary>A server has started, or has a new session.</summary>
    Joined = 1,

    /// <summary>The session of a server has ended: it has stopped, died or been cut off.</summary>
    Left,

    /// <summary>A server has begun to drain.</summary>
    DrainBegan,

    /// <summary>A drained server takes partitions again.</summary>
    DrainEnded,

    /// <summary>A leader has handed partitions to another agent.</summary>
    HandOver,

    /// <summary>An agent has taken partitions whose leader was gone.</summary>
    TakeOver,
}

/// <summary>A change of a server, or partitions that have changed their leader together.</summary>
/// <param name="Time">When a server saw it.</param>
/// <param name="Kind">What happened.</param>
/// <param name="Agent">The server. For partitions it is their new leader.</param>
public sealed record TimelineEvent(DateTimeOffset Time, TimelineKind Kind, string Agent)
{
    /// <summary>The most partitions that an event names.</summary>
    public const int ExamplesMax = 8;

    /// <summary>The former leader of the partitions. Null for a change of a server.</summary>
    public string? From { get; init; }

    /// <summary>The number of partitions.</summary>
    public int Partitions { get; init; }

    /// <summary>Some of the partitions.</summary>
    public IReadOnlyList<Client.TopicPartition> Examples { get; init; } = [];
}
