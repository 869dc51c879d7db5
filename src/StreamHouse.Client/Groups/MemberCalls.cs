using Google.Protobuf;
using Microsoft.Extensions.Logging;
using StreamHouse.Client.Async;
using StreamHouse.Client.Transport;
using StreamHouse.Records;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client.Groups;

/// <summary>Identifies a member to the server.</summary>
internal sealed record MemberIdentity(string MemberId, int Generation);

/// <summary>The requests of a group member, without retries.</summary>
internal sealed class MemberCalls(IClientTransport transport, string group, GroupMemberOptions options)
{
    /// <summary>Extra time for the response to a request that waits for the group.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    /// <summary>Joins, and waits for the next generation.</summary>
    public Task<JoinGroupResponse> JoinAsync(string memberId, Subscription subscription, CancellationToken ct)
    {
        IEnumerable<GroupProtocol> protocols = options.Strategies.Select(strategy => new GroupProtocol
        {
            Name = MemberBytes.NameOf(strategy),
            Metadata = UnsafeByteOperations.UnsafeWrap(MemberBytes.Write(subscription, strategy)),
        });
        return JoinAsync(memberId, ConsumerProtocol.ProtocolType, protocols, ct);
    }

    /// <summary>Joins a group of any protocol type, and waits for the next generation.</summary>
    public Task<JoinGroupResponse> JoinAsync(string memberId, string protocolType, IEnumerable<GroupProtocol> protocols, CancellationToken ct)
    {
        JoinGroupRequest request = new()
        {
            Group = group,
            MemberId = memberId,
            ClientId = options.ClientId,
            SessionTimeoutMs = (int)options.SessionTimeout.TotalMilliseconds,
            RebalanceTimeoutMs = (int)Math.Ceiling(options.RebalanceTimeout.TotalMilliseconds),
            ProtocolType = protocolType,
            Protocols = { protocols },
        };
        if (options.InstanceId is { } instance)
        {
            request.InstanceId = instance;
        }
        return transport.CallAsync(GroupService.Join, request, options.RebalanceTimeout + Grace, ct);
    }

    /// <summary>Waits for the leader's assignment, or sends it.</summary>
    public Task<SyncGroupResponse> SyncAsync(MemberIdentity member, IReadOnlyCollection<MemberAssignment> assignments, CancellationToken ct)
    {
        SyncGroupRequest request = new() { Group = group, Member = ToMessage(member) };
        request.Assignments.Add(assignments);
        return transport.CallAsync(GroupService.Sync, request, options.RebalanceTimeout + Grace, ct);
    }

    /// <returns>Whether the group is rebalancing.</returns>
    public Task<bool> HeartbeatAsync(MemberIdentity member, CancellationToken ct) => HeartbeatAsync(member, TimeSpan.Zero, ct);

    /// <summary>Sends a heartbeat that the server may hold until a rebalance begins.</summary>
    /// <returns>Whether the group is rebalancing.</returns>
    public async Task<bool> HeartbeatAsync(MemberIdentity member, TimeSpan wait, CancellationToken ct)
    {
        GroupHeartbeatRequest request = new() { Group = group, Member = ToMessage(member), WaitMs = (int)wait.TotalMilliseconds };
        return (await transport.CallAsync(GroupService.Heartbeat, request, wait + (options.SessionTimeout / 3), ct).OffContext()).RebalanceInProgress;
    }

    /// <summary>Leaves the group. After a failure, which is only logged, the session expires by itself.</summary>
    public async Task TryLeaveAsync(string memberId, string reason, TimeSpan timeout, ILogger log, CancellationToken ct)
    {
        LeaveGroupRequest request = new() { Group = group, Members = { new LeavingMember { MemberId = memberId, Reason = reason } } };
        try
        {
            await transport.CallAsync(GroupService.Leave, request, timeout, ct).OffContext();
        }
        catch (StreamHouseException e)
        {
            Log.LeaveFailed(log, group, e.Message);
        }
    }

    public Task<CommitOffsetsResponse> CommitAsync(MemberIdentity member, List<OffsetToCommit> offsets, TimeSpan timeout, CancellationToken ct)
    {
        CommitOffsetsRequest request = new() { Group = group, Member = ToMessage(member) };
        request.Offsets.Add(offsets.Select(offset => offset.ToMessage()));
        return transport.CallAsync(GroupService.Commit, request, timeout, ct);
    }

    public GroupMemberIdentity ToMessage(MemberIdentity member)
    {
        GroupMemberIdentity identity = new() { MemberId = member.MemberId, Generation = member.Generation };
        if (options.InstanceId is { } instance)
        {
            identity.InstanceId = instance;
        }
        return identity;
    }
}
