namespace StreamHouse.Client;

/// <summary>What has changed in a cluster.</summary>
/// <param name="Since">The servers know nothing before this time.</param>
/// <param name="Events">The events, the newest first.</param>
public sealed record TimelineInfo(DateTimeOffset Since, IReadOnlyList<TimelineEvent> Events);

/// <summary>A change of a server, or partitions that have changed their leader together.</summary>
/// <param name="Time">When a server saw it.</param>
/// <param name="Kind">What happened.</param>
/// <param name="Agent">The server. For partitions it is their new leader.</param>
/// <param name="From">The former leader of the partitions. Null for a change of a server.</param>
/// <param name="Partitions">The number of partitions.</param>
/// <param name="Examples">At most eight of the partitions.</param>
public sealed record TimelineEvent(
    DateTimeOffset Time, TimelineEventKind Kind, string Agent, string? From, int Partitions, IReadOnlyList<TopicPartition> Examples);

/// <summary>The kinds of <see cref="TimelineEvent"/>.</summary>
public enum TimelineEventKind
{
    /// <summary>A kind that this client does not know.</summary>
    Unknown,

    /// <summary>A server has started, or has a new session.</summary>
    Joined,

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

/// <summary>Selects a page of partitions. A filter that is null selects all.</summary>
/// <param name="Topic">Selects the partitions of this topic.</param>
/// <param name="Agent">Selects the partitions that this agent leads now or will lead next.</param>
/// <param name="State">Selects the partitions in this state.</param>
/// <param name="Limit">The size of the page: 1 to 10,000.</param>
/// <param name="Page">The <see cref="LeasePage.Next"/> of the page before. Null for the first page.</param>
public sealed record LeaseQuery(string? Topic = null, string? Agent = null, AssignmentState? State = null, int Limit = 100, string? Page = null)
{
    /// <summary>Selects the topic of this name, or else those whose names contain it in upper or lower case.</summary>
    public string Search { get; init; } = "";
}

/// <summary>A page of partitions with their leaders.</summary>
/// <param name="Leases">The partitions, by topic name and number.</param>
/// <param name="Next">Names the next page. Null on the last one.</param>
public sealed record LeasePage(IReadOnlyList<PartitionAssignment> Leases, string? Next);
