using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Remote;

/// <summary>A request for the coordinator of a consumer group, in a form that can be sent to another process.</summary>
/// <typeparam name="T">The answer.</typeparam>
public abstract record GroupCall<T>
{
    /// <summary>Makes the call.</summary>
    public abstract Task<T> RunAsync(IGroupCoordinator groups, CancellationToken ct);
}

/// <summary>See <see cref="IGroupCoordinator.JoinAsync"/>.</summary>
public sealed record JoinCall(JoinRequest Request) : GroupCall<JoinResult>
{
    /// <inheritdoc/>
    public override Task<JoinResult> RunAsync(IGroupCoordinator groups, CancellationToken ct) => groups.JoinAsync(Request, ct);
}

/// <summary>See <see cref="IGroupCoordinator.SyncAsync"/>.</summary>
public sealed record SyncCall(SyncRequest Request) : GroupCall<SyncResult>
{
    /// <inheritdoc/>
    public override Task<SyncResult> RunAsync(IGroupCoordinator groups, CancellationToken ct) => groups.SyncAsync(Request, ct);
}

/// <summary>See <see cref="IGroupCoordinator.HeartbeatAsync"/>.</summary>
public sealed record HeartbeatCall(string Group, MemberIdentity Member) : GroupCall<BrokerErrorCode>
{
    /// <inheritdoc/>
    public override async Task<BrokerErrorCode> RunAsync(IGroupCoordinator groups, CancellationToken ct) =>
        await groups.HeartbeatAsync(Group, Member, ct);
}

/// <summary>See <see cref="IGroupCoordinator.MemberHeartbeatAsync"/>.</summary>
public sealed record MemberHeartbeatCall(MemberHeartbeat Request) : GroupCall<MemberHeartbeatResult>
{
    /// <inheritdoc/>
    public override Task<MemberHeartbeatResult> RunAsync(IGroupCoordinator groups, CancellationToken ct) => groups.MemberHeartbeatAsync(Request, ct);
}

/// <summary>See <see cref="IGroupCoordinator.ShareHeartbeatAsync"/>.</summary>
public sealed record ShareHeartbeatCall(MemberHeartbeat Request) : GroupCall<MemberHeartbeatResult>
{
    /// <inheritdoc/>
    public override Task<MemberHeartbeatResult> RunAsync(IGroupCoordinator groups, CancellationToken ct) => groups.ShareHeartbeatAsync(Request, ct);
}

/// <summary>See <see cref="IGroupCoordinator.CheckEpochAsync"/>.</summary>
public sealed record CheckEpochCall(string Group, MemberIdentity Member) : GroupCall<BrokerErrorCode>
{
    /// <inheritdoc/>
    public override Task<BrokerErrorCode> RunAsync(IGroupCoordinator groups, CancellationToken ct) => groups.CheckEpochAsync(Group, Member, ct);
}

/// <summary>See <see cref="IGroupCoordinator.LeaveAsync"/>.</summary>
public sealed record LeaveCall(string Group, IReadOnlyList<LeavingMember> Members) : GroupCall<LeaveResult>
{
    /// <inheritdoc/>
    public override async Task<LeaveResult> RunAsync(IGroupCoordinator groups, CancellationToken ct) => await groups.LeaveAsync(Group, Members, ct);
}

/// <summary>See <see cref="IGroupCoordinator.CommitOffsetsAsync"/>.</summary>
public sealed record CommitCall(string Group, MemberIdentity? Member, IReadOnlyList<OffsetCommit> Offsets) : GroupCall<IReadOnlyList<BrokerErrorCode>>
{
    /// <inheritdoc/>
    public override Task<IReadOnlyList<BrokerErrorCode>> RunAsync(IGroupCoordinator groups, CancellationToken ct) =>
        groups.CommitOffsetsAsync(Group, Member, Offsets, ct);
}

/// <summary>See <see cref="IGroupCoordinator.StageOffsetsAsync"/>.</summary>
public sealed record StageCall(string Group, MemberIdentity? Member, IReadOnlyList<OffsetCommit> Offsets, StagingTransaction Transaction)
    : GroupCall<IReadOnlyList<BrokerErrorCode>>
{
    /// <inheritdoc/>
    public override Task<IReadOnlyList<BrokerErrorCode>> RunAsync(IGroupCoordinator groups, CancellationToken ct) =>
        groups.StageOffsetsAsync(Group, Member, Offsets, Transaction, ct);
}

/// <summary>See <see cref="IGroupCoordinator.SwapOffsetsAsync"/>.</summary>
public sealed record SwapCall(string Group, IReadOnlyList<OffsetSwap> Swaps) : GroupCall<BrokerErrorCode>
{
    /// <inheritdoc/>
    public override Task<BrokerErrorCode> RunAsync(IGroupCoordinator groups, CancellationToken ct) => groups.SwapOffsetsAsync(Group, Swaps, ct);
}

/// <summary>See <see cref="IGroupCoordinator.FetchOffsetsAsync"/>.</summary>
public sealed record FetchOffsetsCall(string Group, IReadOnlyCollection<TopicPartition>? Partitions) : GroupCall<IReadOnlyList<GroupOffset>>
{
    /// <inheritdoc/>
    public override Task<IReadOnlyList<GroupOffset>> RunAsync(IGroupCoordinator groups, CancellationToken ct) =>
        groups.FetchOffsetsAsync(Group, Partitions, ct);
}

/// <summary>See <see cref="IGroupCoordinator.DeleteOffsetsAsync"/>.</summary>
public sealed record DeleteOffsetsCall(string Group, IReadOnlyList<TopicPartition> Partitions) : GroupCall<IReadOnlyList<BrokerErrorCode>>
{
    /// <inheritdoc/>
    public override Task<IReadOnlyList<BrokerErrorCode>> RunAsync(IGroupCoordinator groups, CancellationToken ct) =>
        groups.DeleteOffsetsAsync(Group, Partitions, ct);
}

/// <summary>See <see cref="IGroupCoordinator.DescribeAsync"/>.</summary>
public sealed record DescribeGroupCall(string Group) : GroupCall<GroupDescription>
{
    /// <inheritdoc/>
    public override Task<GroupDescription> RunAsync(IGroupCoordinator groups, CancellationToken ct) => groups.DescribeAsync(Group, ct);
}

/// <summary>See <see cref="IGroupCoordinator.ListAsync"/>. Lists all groups that the process coordinates.</summary>
public sealed record ListGroupsCall : GroupCall<IReadOnlyList<GroupListing>>
{
    /// <inheritdoc/>
    public override Task<IReadOnlyList<GroupListing>> RunAsync(IGroupCoordinator groups, CancellationToken ct) =>
        groups.ListAsync(GroupFilter.All, ct);
}

/// <summary>See <see cref="IGroupCoordinator.DeleteGroupsAsync"/>.</summary>
public sealed record DeleteGroupCall(string Group) : GroupCall<IReadOnlyList<BrokerErrorCode>>
{
    /// <inheritdoc/>
    public override Task<IReadOnlyList<BrokerErrorCode>> RunAsync(IGroupCoordinator groups, CancellationToken ct) =>
        groups.DeleteGroupsAsync([Group], ct);
}
