using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Groups;

/// <summary>
/// The only request of a member whose partitions the server assigns (KIP-848). It joins, stays in or leaves the group. Null properties are unchanged
/// since the member's last request.
/// </summary>
public sealed record MemberHeartbeat
{
    /// <summary>The epoch of a member that joins. It owns no partitions.</summary>
    public const int JoinEpoch = 0;

    /// <summary>The epoch of a member that leaves.</summary>
    public const int LeaveEpoch = -1;

    /// <summary>The epoch of a static member that restarts. The group keeps its partitions for one session timeout.</summary>
    public const int AwayEpoch = -2;

    /// <summary>The longest <see cref="Pattern"/>, in characters.</summary>
    public const int PatternLengthMax = 4096;

    /// <summary>The group id.</summary>
    public required string Group { get; init; }

    /// <summary>The id that the member has chosen. If a joining member leaves it empty, the server chooses.</summary>
    public required string MemberId { get; init; }

    /// <summary>The epoch from the last answer, or one of the constants.</summary>
    public required int Epoch { get; init; }

    /// <summary>The static member's <c>group.instance.id</c>.</summary>
    public string? InstanceId { get; init; }

    /// <summary>The member's rack, for display.</summary>
    public string? RackId { get; init; }

    /// <summary>The client id, for display.</summary>
    public string ClientId { get; init; } = "";

    /// <summary>The client's IP address, for display.</summary>
    public string ClientHost { get; init; } = "";

    /// <summary>The member is removed if it needs longer to give up partitions. Required to join.</summary>
    public TimeSpan? RebalanceTimeout { get; init; }

    /// <summary>The names of the subscribed topics.</summary>
    public IReadOnlyList<string>? Topics { get; init; }

    /// <summary>A regular expression for further topics; empty for none. The coordinator keeps it, but never evaluates it.</summary>
    public string? Pattern { get; init; }

    /// <summary>The topics of the member's pattern. See <see cref="MemberHeartbeatResult.PatternToMatch"/>.</summary>
    public PatternMatches? Matches { get; init; }

    /// <summary>The front end is too busy to match the pattern. If the pattern is unchanged, the member continues with its last topics.</summary>
    public bool KeepsMatches { get; init; }

    /// <summary>The assignor that the member prefers: <c>uniform</c> or <c>range</c>.</summary>
    public string? Assignor { get; init; }

    /// <summary>The partitions that the member owns. A partition gets a new owner only after its former owner omits it here.</summary>
    public IReadOnlyList<TopicPartition>? Owned { get; init; }
}

/// <summary>The topics that match a regular expression, and that the member has the right to describe.</summary>
/// <param name="Pattern">The regular expression.</param>
/// <param name="Topics">The names of the topics.</param>
public sealed record PatternMatches(string Pattern, IReadOnlyList<string> Topics);

/// <summary>The answer to a <see cref="MemberHeartbeat"/>.</summary>
public sealed record MemberHeartbeatResult
{
    /// <summary>
    /// After <see cref="BrokerErrorCode.UnknownMember"/> and <see cref="BrokerErrorCode.IllegalGeneration"/> (a wrong epoch), the member must
    /// drop its partitions and join again. <see cref="BrokerErrorCode.FencedInstance"/> means that another member uses the instance id, and
    /// <see cref="BrokerErrorCode.InconsistentGroupProtocol"/> that the assignor is unknown. <see cref="BrokerErrorCode.GroupNotFound"/> also refuses
    /// a classic group that cannot be converted.
    /// </summary>
    public BrokerErrorCode Error { get; init; }

    /// <summary>A message that says what happened and what to do. Null without an error.</summary>
    public string? Message { get; init; }

    /// <summary>
    /// If set, the request had no effect. The front end must find the topics of this pattern, and repeat the request with
    /// <see cref="MemberHeartbeat.Matches"/>. Only the front end knows the member's rights.
    /// </summary>
    public string? PatternToMatch { get; init; }

    /// <summary>The member id; null with an error.</summary>
    public string? MemberId { get; init; }

    /// <summary>The epoch for the next requests.</summary>
    public int Epoch { get; init; }

    /// <summary>When to send the next heartbeat.</summary>
    public TimeSpan Interval { get; init; }

    /// <summary>The partitions that the member may own, sorted by topic. It must give up all others. Null if they have not changed.</summary>
    public IReadOnlyList<TopicPartition>? Assignment { get; init; }

    /// <summary>The topics whose queues a heartbeat of a share group has created, for the audit. Null for other groups.</summary>
    public IReadOnlyList<string>? CreatedQueues { get; init; }

    /// <summary>Creates the answer to a refused request.</summary>
    public static MemberHeartbeatResult Refused(BrokerErrorCode error, string message) => new() { Error = error, Message = message };
}
