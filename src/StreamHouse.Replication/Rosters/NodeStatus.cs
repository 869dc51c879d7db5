using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Replication.Rosters;

/// <summary>What a node tells the leader once a second. The reply is <see cref="ClusterNews"/>.</summary>
internal sealed record NodeSignal(int Id, Guid Run, ClusterShape Shape)
{
    /// <summary>The last entry of the Raft log that it has applied.</summary>
    public long AppliedIndex { get; init; }

    public long? FreeBytes { get; init; }

    public bool IsFull { get; init; }

    /// <summary>Whether a write to its log of the metadata hangs.</summary>
    public bool IsStalled { get; init; }

    /// <summary>Whether this process has compared its whole folder with the metadata.</summary>
    public bool HasRegisteredFiles { get; init; }

    /// <summary>Its wall clock. Null from an older program.</summary>
    public DateTimeOffset? Time { get; init; }

    /// <summary>The news that it has. The leader waits a moment for newer ones.</summary>
    public long KnownTerm { get; init; }

    public long KnownNumber { get; init; }

    /// <summary>The <see cref="ClusterNews.Mark"/> of the last reply. The leader replies as soon as it is outdated.</summary>
    public long? KnownMark { get; init; }
}

/// <summary>What the leader tells all processes. Roster and report are null if the process has them already.</summary>
internal sealed record ClusterNews(long Term, long Number, Roster? Roster, NodesReport? Report)
{
    /// <summary>The time that the clocks of most live nodes have reached. Null while the leader hears too few, and from an older program.</summary>
    public DateTimeOffset? MajorityTime { get; init; }

    /// <summary>Stays the same while the cluster, the rules and the schemas do. Null if the process must poll them, or is older.</summary>
    public long? Mark { get; init; }

    /// <summary>See <see cref="KeptEntries"/>. Null from an older program.</summary>
    public IReadOnlyDictionary<int, long>? Kept { get; init; }
}

/// <summary>A node as the leader sees it.</summary>
/// <param name="Entry">Its row.</param>
/// <param name="Signal">Its last signal to this leader. Null if there was none.</param>
/// <param name="IsLive">Whether that signal is recent.</param>
/// <param name="IsGone">Whether it has been silent for <see cref="NodeOptions.ReplaceAfter"/>.</param>
internal sealed record NodeStatus(RosterEntry Entry, NodeSignal? Signal, bool IsLive, bool IsGone)
{
    public int Id => Entry.Id;

    /// <summary>Whether the cluster counts on it.</summary>
    public bool Stays => Entry.State == NodeState.Member && !IsGone;

    /// <summary>Whether its rows of copies stand for files that can be read now. A process that has not scanned its folder may lack them.</summary>
    public bool Vouches => IsLive && Signal is { HasRegisteredFiles: true, IsStalled: false };

    /// <summary>Whether it can take a seat or a copy now.</summary>
    public bool IsReady => Entry.State == NodeState.Member && IsLive;
}
