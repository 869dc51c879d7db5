namespace StreamHouse.Contracts.Groups;

/// <summary>How a member identifies itself.</summary>
/// <param name="MemberId">The id from <see cref="JoinResult.MemberId"/>.</param>
/// <param name="Generation">The generation from <see cref="JoinResult.Generation"/>, or the member's epoch.</param>
/// <param name="InstanceId">The static member's <c>group.instance.id</c>, or null.</param>
public readonly record struct MemberIdentity(string MemberId, int Generation, string? InstanceId = null)
{
    /// <summary>Whether the request's version has no error for a stale member epoch. Only classic members may send such a request.</summary>
    public bool IsClassic { get; init; }
}

/// <summary>An assignment protocol that a member supports, with its subscription in that protocol's format.</summary>
/// <param name="Name">The protocol's name, for example <c>range</c>.</param>
/// <param name="Metadata">The subscription. The server passes it on and reads it only to protect the offsets of subscribed topics.</param>
public readonly record struct GroupProtocol(string Name, ReadOnlyMemory<byte> Metadata);

/// <summary>A request to join a group.</summary>
public sealed record JoinRequest
{
    /// <summary>The group id, 1 to <see cref="GroupName.LengthMax"/> characters.</summary>
    public required string Group { get; init; }

    /// <summary>Empty for a new member, otherwise the id from an earlier answer.</summary>
    public string MemberId { get; init; } = "";

    /// <summary>The static member's <c>group.instance.id</c>, or null for a dynamic member.</summary>
    public string? InstanceId { get; init; }

    /// <summary>
    /// Whether a new dynamic member first gets its id (<see cref="BrokerErrorCode.MemberIdRequired"/>) and then joins with a second request. A lost
    /// answer then leaves no unknown member behind.
    /// </summary>
    public bool RequireMemberId { get; init; }

    /// <summary>
    /// Whether the client understands <see cref="JoinResult.SkipAssignment"/>. If not, the answer to a static leader that comes back names another
    /// leader, so that it computes no new assignment.
    /// </summary>
    public bool CanSkipAssignment { get; init; }

    /// <summary>The client id, for people.</summary>
    public string ClientId { get; init; } = "";

    /// <summary>The client's IP address, for people.</summary>
    public string ClientHost { get; init; } = "";

    /// <summary>
    /// The member is removed after this time without a request. From <see cref="ServerLimits.SessionTimeoutMin"/> to
    /// <see cref="ServerLimits.SessionTimeoutMax"/>.
    /// </summary>
    public required TimeSpan SessionTimeout { get; init; }

    /// <summary>How long a rebalance waits for this member to join again. More than zero.</summary>
    public required TimeSpan RebalanceTimeout { get; init; }

    /// <summary><c>consumer</c> for consumers.</summary>
    public required string ProtocolType { get; init; }

    /// <summary>The protocols the member supports, preferred first.</summary>
    public required IReadOnlyList<GroupProtocol> Protocols { get; init; }
}

/// <summary>A member as the leader sees it.</summary>
/// <param name="MemberId">The member id.</param>
/// <param name="InstanceId">The static member's <c>group.instance.id</c>, or null.</param>
/// <param name="Metadata">Its subscription for the chosen protocol.</param>
public sealed record JoinedMember(string MemberId, string? InstanceId, ReadOnlyMemory<byte> Metadata);

/// <summary>The answer to a <see cref="JoinRequest"/>.</summary>
public sealed record JoinResult
{
    /// <summary>
    /// None, or <see cref="BrokerErrorCode.MemberIdRequired"/> (join again with <see cref="MemberId"/>), <see cref="BrokerErrorCode.UnknownMember"/>
    /// (join again without id), <see cref="BrokerErrorCode.FencedInstance"/>, <see cref="BrokerErrorCode.InconsistentGroupProtocol"/>,
    /// <see cref="BrokerErrorCode.InvalidSessionTimeout"/>, <see cref="BrokerErrorCode.InvalidGroupId"/>, <see cref="BrokerErrorCode.GroupFull"/>,
    /// <see cref="BrokerErrorCode.Overloaded"/>, <see cref="BrokerErrorCode.ShuttingDown"/> or an error of the metadata store.
    /// </summary>
    public BrokerErrorCode Error { get; init; }

    /// <summary>What happened and what to do, for people. Null without an error.</summary>
    public string? Message { get; init; }

    /// <summary>The member id; empty if there is none.</summary>
    public string MemberId { get; init; } = "";

    /// <summary>The generation joined. It only grows. -1 with an error.</summary>
    public int Generation { get; init; } = -1;

    /// <summary>The group's protocol type, or null with an error.</summary>
    public string? ProtocolType { get; init; }

    /// <summary>The chosen protocol: supported by all members and preferred by most. Null with an error.</summary>
    public string? Protocol { get; init; }

    /// <summary>The member that computes assignments. The receiver leads if this equals <see cref="MemberId"/>.</summary>
    public string LeaderId { get; init; } = "";

    /// <summary>True if the leader must not compute a new assignment, because a static leader came back and the current assignment stays.</summary>
    public bool SkipAssignment { get; init; }

    /// <summary>All members, for the leader. Empty for the others.</summary>
    public IReadOnlyList<JoinedMember> Members { get; init; } = [];
}

/// <summary>The assignment of one member.</summary>
/// <param name="MemberId">The member id.</param>
/// <param name="Assignment">The assignment, in the protocol's format.</param>
public readonly record struct MemberAssignment(string MemberId, ReadOnlyMemory<byte> Assignment);

/// <summary>A request for a member's assignment.</summary>
public sealed record SyncRequest
{
    /// <summary>The group id.</summary>
    public required string Group { get; init; }

    /// <summary>The member that asks.</summary>
    public required MemberIdentity Member { get; init; }

    /// <summary>Must match the group's protocol type unless null.</summary>
    public string? ProtocolType { get; init; }

    /// <summary>Must match the group's protocol unless null.</summary>
    public string? Protocol { get; init; }

    /// <summary>From the leader: the assignments of all members. Members that are missing get an empty one. Unknown member ids are ignored.</summary>
    public IReadOnlyList<MemberAssignment> Assignments { get; init; } = [];
}

/// <summary>The answer to a <see cref="SyncRequest"/>.</summary>
public sealed record SyncResult
{
    /// <summary>
    /// None, or <see cref="BrokerErrorCode.RebalanceInProgress"/> (join again), <see cref="BrokerErrorCode.UnknownMember"/>,
    /// <see cref="BrokerErrorCode.IllegalGeneration"/>, <see cref="BrokerErrorCode.FencedInstance"/>,
    /// <see cref="BrokerErrorCode.InconsistentGroupProtocol"/>, <see cref="BrokerErrorCode.Overloaded"/> or an error of the metadata store.
    /// </summary>
    public BrokerErrorCode Error { get; init; }

    /// <summary>What happened and what to do, for people. Null without an error.</summary>
    public string? Message { get; init; }

    /// <summary>The group's protocol type, or null with an error.</summary>
    public string? ProtocolType { get; init; }

    /// <summary>The chosen protocol, or null with an error.</summary>
    public string? Protocol { get; init; }

    /// <summary>The member's assignment.</summary>
    public ReadOnlyMemory<byte> Assignment { get; init; }
}

/// <summary>A member to remove.</summary>
/// <param name="MemberId">The member id. Administrators leave it empty and name a static member by <paramref name="InstanceId"/>.</param>
/// <param name="InstanceId">The static member's <c>group.instance.id</c>, or null.</param>
/// <param name="Reason">The reason, for the debug log; long texts are cut. Null for none.</param>
public readonly record struct LeavingMember(string MemberId, string? InstanceId = null, string? Reason = null);

/// <summary>The answer to a request to leave.</summary>
/// <param name="Error">
/// The error of the whole request: none, <see cref="BrokerErrorCode.InvalidGroupId"/>, or an error of the metadata store. After the latter, the members
/// have left, but may count as members again after a restart, until their sessions expire.
/// </param>
/// <param name="Members">
/// The outcome for each member, in order: none, <see cref="BrokerErrorCode.UnknownMember"/> or <see cref="BrokerErrorCode.FencedInstance"/>.
/// </param>
public sealed record LeaveResult(BrokerErrorCode Error, IReadOnlyList<BrokerErrorCode> Members);
