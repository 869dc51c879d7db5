using System.Text.Json.Serialization;
using StreamHouse.Client;

namespace StreamHouse.FrontEnds.Http.Groups;

/// <summary>Groups that have members or committed offsets.</summary>
internal sealed record GroupList(IReadOnlyList<GroupSummary> Groups)
{
    /// <summary>Whether other servers have more groups.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Partial { get; init; }
}

/// <summary>A group in a list.</summary>
/// <param name="Group">The group id.</param>
/// <param name="State">Empty, PreparingRebalance, CompletingRebalance, Assigning, Reconciling or Stable.</param>
/// <param name="ProtocolType"><c>consumer</c> for consumers; empty if the group never had members.</param>
internal sealed record GroupSummary(string Group, string State, string ProtocolType);

/// <summary>A group and its members.</summary>
/// <param name="Group">The group id.</param>
/// <param name="State">Empty, PreparingRebalance, CompletingRebalance, Assigning, Reconciling or Stable.</param>
/// <param name="ProtocolType"><c>consumer</c> for consumers; empty if the group never had members.</param>
/// <param name="Protocol">The assignment protocol; empty until one is chosen.</param>
/// <param name="Generation">Grows with every rebalance.</param>
/// <param name="Leader">The member that computes assignments; empty without members, and if the server computes them.</param>
/// <param name="ServerAssigns">Whether the server assigns the partitions (KIP-848).</param>
/// <param name="Members">Members in the order they joined.</param>
internal sealed record GroupDetails(
    string Group, string State, string ProtocolType, string Protocol, int Generation, string Leader, bool ServerAssigns,
    IReadOnlyList<MemberDetails> Members)
{
    /// <summary>The children of splits that the group may not read yet.</summary>
    public IReadOnlyList<WaitingPartitionInfo> Waiting { get; init; } = [];
}

/// <summary>A member of a group.</summary>
/// <param name="MemberId">The member id.</param>
/// <param name="InstanceId">The static member's <c>group.instance.id</c>, or null.</param>
/// <param name="ClientId">The client id.</param>
/// <param name="ClientHost">The client's IP address.</param>
/// <param name="Assignment">Its partitions; null if the assignment cannot be read.</param>
internal sealed record MemberDetails(
    string MemberId, string? InstanceId, string ClientId, string ClientHost, IReadOnlyList<AssignedPartitions>? Assignment);

/// <summary>Partitions of a topic.</summary>
internal sealed record AssignedPartitions(string Topic, IReadOnlyList<int> Partitions);

/// <summary>A group's committed offsets.</summary>
internal sealed record GroupOffsets(string Group, IReadOnlyList<CommittedOffset> Offsets);

/// <summary>A committed offset.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The next offset to read.</param>
/// <param name="LeaderEpoch">Leader epoch of the last record read, or -1 if unknown.</param>
/// <param name="Metadata">Text stored with the offset, or null.</param>
/// <param name="CommittedAt">When it was committed.</param>
internal sealed record CommittedOffset(string Topic, int Partition, long Offset, int LeaderEpoch, string? Metadata, DateTimeOffset CommittedAt);

/// <summary>The body of a commit.</summary>
internal sealed record CommitOffsets
{
    /// <summary>The offsets to store.</summary>
    public required IReadOnlyList<OffsetToCommit> Offsets { get; init; }
}

/// <summary>An offset to commit.</summary>
internal sealed record OffsetToCommit
{
    /// <summary>The id of the topic that was read. A later topic of its name then refuses the offset.</summary>
    public Guid? TopicId { get; init; }

    /// <summary>The topic.</summary>
    public required string Topic { get; init; }

    /// <summary>The partition.</summary>
    public required int Partition { get; init; }

    /// <summary>The next offset to read. -1 and -2 mean none, as <see cref="StreamHouse.Contracts.Groups.OffsetCommit.OffsetMin"/> describes.</summary>
    public required long Offset { get; init; }

    /// <summary>Leader epoch of the last record read. Null or -1 if unknown.</summary>
    public int? LeaderEpoch { get; init; }

    /// <summary>Text to store with the offset.</summary>
    public string? Metadata { get; init; }
}
