namespace StreamHouse.Client;

/// <summary>A lag at a time.</summary>
/// <param name="Time">When the server measured it.</param>
/// <param name="Lag">The offsets that the group had not read.</param>
public readonly record struct LagSample(DateTimeOffset Time, long Lag);

/// <summary>A consumer group with its lag.</summary>
/// <param name="Group">The group's name.</param>
/// <param name="State">The group's state.</param>
/// <param name="Members">The number of its members.</param>
/// <param name="Lag">The records that it has yet to finish, in all partitions of its topics.</param>
/// <param name="History">The recent lag, oldest first.</param>
public sealed record GroupWithLag(string Group, ConsumerGroupState State, int Members, long Lag, IReadOnlyList<LagSample> History)
{
    /// <summary>Whether the lag may be larger, because no leader has reported the end of some partition.</summary>
    public bool IsPartial { get; init; }
}

/// <summary>A consumer group and a page of its members.</summary>
/// <param name="State">The group's state.</param>
/// <param name="Protocol">The assignment strategy; empty without members.</param>
/// <param name="Generation">The number of the latest rebalance.</param>
/// <param name="Total">The number of all members.</param>
/// <param name="Members">The page, in the order they joined.</param>
public sealed record MemberPage(ConsumerGroupState State, string Protocol, int Generation, int Total, IReadOnlyList<MemberSummary> Members)
{
    /// <summary>The children of splits that the group may not read yet.</summary>
    public IReadOnlyList<WaitingPartitionInfo> Waiting { get; init; } = [];
}

/// <summary>A member of a consumer group.</summary>
/// <param name="MemberId">The id that the server gave the member.</param>
/// <param name="InstanceId">The name of a static member, or null.</param>
/// <param name="ClientId">The client's name for itself.</param>
/// <param name="ClientHost">The host the member connects from.</param>
/// <param name="PartitionCount">The number of its partitions.</param>
/// <param name="Partitions">The first 100 of them, in order.</param>
public sealed record MemberSummary(
    string MemberId, string? InstanceId, string ClientId, string ClientHost, int PartitionCount, IReadOnlyList<TopicPartition> Partitions);

/// <summary>How far a consumer group is behind, with a page of its partitions.</summary>
/// <param name="Total">The lag in the selected partitions, on all pages.</param>
/// <param name="PartitionCount">The number of partitions in the selected topics.</param>
/// <param name="Partitions">The page.</param>
/// <param name="Topics">The group's topics, whichever is selected. At most the first 1,000 by name.</param>
/// <param name="History">The recent values of the total, oldest first.</param>
public sealed record LagPage(
    long Total, int PartitionCount, IReadOnlyList<LagInPartition> Partitions, IReadOnlyList<string> Topics, IReadOnlyList<LagSample> History)
{
    /// <summary>Whether the total may be larger, because no leader has reported the end of some partition.</summary>
    public bool IsPartial { get; init; }
}

/// <summary>How far a consumer group is behind in one partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Committed">The next offset to read. Null if none is committed.</param>
/// <param name="EndOffset">The offset after the last readable record.</param>
/// <param name="Lag">The records that the group has yet to finish. Without a commit, those are all readable ones.</param>
/// <param name="MemberId">The member that owns the partition, or null.</param>
/// <param name="History">The recent lag, oldest first, as far as the server has kept it.</param>
public sealed record LagInPartition(
    TopicPartition Partition, long? Committed, long EndOffset, long? Lag, string? MemberId, IReadOnlyList<LagSample> History)
{
    /// <summary>Whether the lag may be larger, because no leader has reported the end of the partition.</summary>
    public bool IsPartial { get; init; }

    /// <summary>The first readable offset.</summary>
    public long StartOffset { get; init; }

    /// <summary>The first offset of the oldest open transaction, where readers of committed records wait. Null if there is none.</summary>
    public long? OpenOffset { get; init; }
}
