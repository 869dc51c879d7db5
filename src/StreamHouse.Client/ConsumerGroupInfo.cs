namespace StreamHouse.Client;

/// <summary>The state of a consumer group.</summary>
public enum ConsumerGroupState
{
    /// <summary>The group has committed offsets but no members.</summary>
    Empty,

    /// <summary>Members are joining.</summary>
    PreparingRebalance,

    /// <summary>Members wait for their assignments.</summary>
    CompletingRebalance,

    /// <summary>Every member has its partitions.</summary>
    Stable,

    /// <summary>The server reported a state that this client does not know.</summary>
    Unknown,

    /// <summary>The server assigns the partitions, and has not computed the targets since the last change.</summary>
    Assigning,

    /// <summary>The server assigns the partitions, and members are moving towards their targets.</summary>
    Reconciling,
}

/// <summary>A consumer group in a list.</summary>
/// <param name="Group">The group's name.</param>
/// <param name="State">The group's state.</param>
/// <param name="ProtocolType"><c>consumer</c> for consumers; empty if the group never had members.</param>
public sealed record ConsumerGroupInfo(string Group, ConsumerGroupState State, string ProtocolType);

/// <summary>A consumer group and its members.</summary>
/// <param name="Group">The group's name.</param>
/// <param name="State">The group's state.</param>
/// <param name="ProtocolType"><c>consumer</c> for consumers; empty if the group never had members.</param>
/// <param name="Protocol">The assignment strategy, such as <c>cooperative-sticky</c>; empty without members.</param>
/// <param name="Generation">The number of the latest rebalance.</param>
/// <param name="LeaderId">Member id of the leader, or empty.</param>
/// <param name="Members">The members.</param>
public sealed record ConsumerGroupDetails(
    string Group, ConsumerGroupState State, string ProtocolType, string Protocol, int Generation, string LeaderId,
    IReadOnlyList<ConsumerGroupMember> Members)
{
    /// <summary>Whether the server assigns the partitions (Kafka's consumer protocol, KIP-848). Then there is no leader.</summary>
    public bool ServerAssigns { get; init; }

    /// <summary>The children of splits that the group may not read yet.</summary>
    public IReadOnlyList<WaitingPartitionInfo> Waiting { get; init; } = [];
}

/// <summary>A member of a consumer group.</summary>
/// <param name="MemberId">The id that the server gave the member.</param>
/// <param name="InstanceId">The name of a static member, or null.</param>
/// <param name="ClientId">The client's name for itself.</param>
/// <param name="ClientHost">The host the member connects from.</param>
/// <param name="Assigned">The member's partitions, in order.</param>
public sealed record ConsumerGroupMember(
    string MemberId, string? InstanceId, string ClientId, string ClientHost, IReadOnlyList<TopicPartition> Assigned)
{
    /// <summary>
    /// The topics the member subscribes to. Empty during a rebalance, and for members that are not consumers.
    /// </summary>
    public IReadOnlyList<string> Subscribed { get; init; } = [];
}
