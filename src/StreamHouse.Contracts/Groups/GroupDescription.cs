using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Groups;

/// <summary>The state of a group.</summary>
public enum GroupState
{
    /// <summary>No members. There may be committed offsets, or there were some lately.</summary>
    Empty,

    /// <summary>Members are joining the next generation.</summary>
    PreparingRebalance,

    /// <summary>The generation has its members and waits for the leader's assignments.</summary>
    CompletingRebalance,

    /// <summary>Every member has its assignment, or can fetch it.</summary>
    Stable,

    /// <summary>The group does not exist: no members and no offsets.</summary>
    Dead,

    /// <summary>The server assigns the partitions, and has not computed the targets since the last change.</summary>
    Assigning,

    /// <summary>The server assigns the partitions, and members are moving towards their targets.</summary>
    Reconciling,
}

/// <summary>Who assigns the partitions of a group. The names are Kafka's.</summary>
public enum GroupType
{
    /// <summary>A member, the leader.</summary>
    Classic,

    /// <summary>The server (KIP-848).</summary>
    Consumer,

    /// <summary>The server assigns the partitions, and several members can share the records of one (KIP-932).</summary>
    Share,
}

/// <summary>The names of group types.</summary>
public static class GroupTypes
{
    /// <summary>The name in all front ends: <c>classic</c>, <c>consumer</c> or <c>share</c>.</summary>
    public static string Name(this GroupType type) => type switch { GroupType.Consumer => "consumer", GroupType.Share => "share", _ => "classic" };
}

/// <summary>A group in a list.</summary>
/// <param name="Group">The group id.</param>
/// <param name="State">Its state.</param>
/// <param name="ProtocolType"><c>consumer</c> for consumers; empty if the group never had members.</param>
/// <param name="Type">Who assigns its partitions.</param>
public sealed record GroupListing(string Group, GroupState State, string ProtocolType, GroupType Type = GroupType.Classic);

/// <summary>Selects groups. Null properties match every group.</summary>
public sealed record GroupFilter
{
    /// <summary>Matches every group.</summary>
    public static GroupFilter All { get; } = new();

    /// <summary>Matches the groups that read records.</summary>
    public static GroupFilter WithoutServices { get; } = new() { HidesServices = true };

    /// <summary>Whether the groups of <see cref="ServiceProtocol"/> match only if <see cref="ProtocolTypes"/> names their type.</summary>
    public bool HidesServices { get; init; }

    /// <summary>The states to match.</summary>
    public IReadOnlySet<GroupState>? States { get; init; }

    /// <summary>The protocol types to match. The empty string matches groups that never had members.</summary>
    public IReadOnlySet<string>? ProtocolTypes { get; init; }

    internal bool Allows(GroupListing group) =>
        (States?.Contains(group.State) ?? true)
        && (ProtocolTypes?.Contains(group.ProtocolType) ?? !(HidesServices && group.ProtocolType == ServiceProtocol.ProtocolType));
}

/// <summary>A group and its members.</summary>
public sealed record GroupDescription
{
    /// <summary>The group id.</summary>
    public required string Group { get; init; }

    /// <summary>Its state.</summary>
    public required GroupState State { get; init; }

    /// <summary><c>consumer</c> for consumers; empty if the group never had members.</summary>
    public string ProtocolType { get; init; } = "";

    /// <summary>Who assigns the partitions.</summary>
    public GroupType Type { get; init; }

    /// <summary>The epoch for which the server has computed the members' targets; 0 in a classic group.</summary>
    public int TargetEpoch { get; init; }

    /// <summary>The assignment protocol of the current generation, or the server's assignor; empty if none is chosen.</summary>
    public string Protocol { get; init; } = "";

    /// <summary>The current generation or group epoch; 0 before the first.</summary>
    public int Generation { get; init; }

    /// <summary>The member that computes assignments; empty without members, and if the server computes them.</summary>
    public string LeaderId { get; init; } = "";

    /// <summary>Members in the order they joined.</summary>
    public IReadOnlyList<GroupMember> Members { get; init; } = [];
}

/// <summary>A member of a group.</summary>
/// <param name="MemberId">The member id.</param>
/// <param name="InstanceId">The static member's <c>group.instance.id</c>, or null.</param>
/// <param name="ClientId">The client id.</param>
/// <param name="ClientHost">The client's IP address.</param>
/// <param name="Metadata">Its subscription for the chosen protocol; empty if none is chosen.</param>
/// <param name="Assignment">Its last assignment, also while the group rebalances. Empty before the first.</param>
public sealed record GroupMember(
    string MemberId, string? InstanceId, string ClientId, string ClientHost, ReadOnlyMemory<byte> Metadata, ReadOnlyMemory<byte> Assignment)
{
    /// <summary>The member's epoch, subscription and partitions, if the server assigns them. Otherwise null.</summary>
    public MemberProgress? Progress { get; init; }
}

/// <summary>A member whose partitions the server assigns.</summary>
/// <param name="Epoch">The member's epoch.</param>
/// <param name="IsClassic">Whether it uses the classic protocol.</param>
/// <param name="RackId">Its rack, or null.</param>
/// <param name="Topics">The topics that it subscribes to by name.</param>
/// <param name="Pattern">Its regular expression for topics; empty for none.</param>
/// <param name="Owned">Its partitions, including those that it must give up.</param>
/// <param name="Target">The partitions that it will own.</param>
public sealed record MemberProgress(
    int Epoch, bool IsClassic, string? RackId, IReadOnlyList<string> Topics, string Pattern, IReadOnlyList<TopicAssignment> Owned,
    IReadOnlyList<TopicAssignment> Target);

/// <summary>Partitions of one topic.</summary>
/// <param name="Id">The topic's id.</param>
/// <param name="Name">The topic's name.</param>
/// <param name="Partitions">The partitions, ascending.</param>
public sealed record TopicAssignment(TopicId Id, string Name, IReadOnlyList<int> Partitions);
