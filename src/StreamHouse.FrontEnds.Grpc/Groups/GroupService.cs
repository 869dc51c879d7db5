using System.Net;
using Google.Protobuf;
using Grpc.Core;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.FrontEnds.Grpc.Errors;
using StreamHouse.FrontEnds.Grpc.Security;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security.Web;
using GroupProtocol = StreamHouse.Contracts.Groups.GroupProtocol;
using LeavingMember = StreamHouse.Contracts.Groups.LeavingMember;
using MemberAssignment = StreamHouse.Contracts.Groups.MemberAssignment;

namespace StreamHouse.FrontEnds.Grpc.Groups;

/// <summary>Serves <c>streamhouse.v1.GroupService</c>.</summary>
internal sealed class GroupService(IBroker broker, IHostApplicationLifetime lifetime, TimeProvider clock) : Rpc.V1.GroupService.GroupServiceBase
{
    private const int HeartbeatWaitMsMax = 60_000;

    private readonly GroupOffsetService _offsets = new(broker);

    /// <summary>Reads how the member identifies itself.</summary>
    /// <exception cref="BrokerException">The request names no member.</exception>
    public static MemberIdentity IdentityOf(GroupMemberIdentity? member) => member is null
        ? throw new BrokerException(BrokerErrorCode.InvalidRequest, "The request has no member. Set the field 'member'.")
        : new MemberIdentity(member.MemberId, member.Generation, member.HasInstanceId ? member.InstanceId : null);

    public override async Task<JoinGroupResponse> Join(JoinGroupRequest request, ServerCallContext context)
    {
        JoinResult joined = await broker.Groups.JoinAsync(
            new JoinRequest
            {
                Group = request.Group,
                MemberId = request.MemberId,
                InstanceId = request.HasInstanceId ? request.InstanceId : null,
                RequireMemberId = true,
                CanSkipAssignment = true,
                ClientId = request.ClientId,
                ClientHost = HostOf(context.GetHttpContext().Connection.RemoteIpAddress),
                SessionTimeout = TimeSpan.FromMilliseconds(request.SessionTimeoutMs),
                RebalanceTimeout = TimeSpan.FromMilliseconds(request.RebalanceTimeoutMs == 0 ? request.SessionTimeoutMs : request.RebalanceTimeoutMs),
                ProtocolType = request.ProtocolType,
                Protocols = [.. request.Protocols.Select(p => new GroupProtocol(p.Name, p.Metadata.Memory))],
            },
            lifetime.ApplicationStopping, context.CancellationToken);
        if (joined.Error == BrokerErrorCode.MemberIdRequired)
        {
            return new JoinGroupResponse { MemberIdRequired = true, MemberId = joined.MemberId };
        }
        ThrowIfFailed(request.Group, joined.Error, joined.Message);
        JoinGroupResponse response = new()
        {
            MemberId = joined.MemberId,
            Generation = joined.Generation,
            ProtocolType = joined.ProtocolType,
            Protocol = joined.Protocol,
            LeaderId = joined.LeaderId,
            SkipAssignment = joined.SkipAssignment,
            HoldsHeartbeats = !broker.Server.ForwardsAll,
        };
        foreach (StreamHouse.Contracts.Groups.JoinedMember member in joined.Members)
        {
            // Safe to wrap without a copy, because the coordinator never changes these bytes.
            Rpc.V1.JoinedMember told = new() { MemberId = member.MemberId, Metadata = UnsafeByteOperations.UnsafeWrap(member.Metadata) };
            if (member.InstanceId is { } instance)
            {
                told.InstanceId = instance;
            }
            response.Members.Add(told);
        }
        return response;
    }

    public override async Task<SyncGroupResponse> Sync(SyncGroupRequest request, ServerCallContext context)
    {
        SyncResult synced = await broker.Groups.SyncAsync(
            new SyncRequest
            {
                Group = request.Group,
                Member = IdentityOf(request.Member),
                Assignments = [.. request.Assignments.Select(a => new MemberAssignment(a.MemberId, a.Assignment.Memory))],
            },
            lifetime.ApplicationStopping, context.CancellationToken);
        ThrowIfFailed(request.Group, synced.Error, synced.Message);
        return new SyncGroupResponse
        {
            ProtocolType = synced.ProtocolType, Protocol = synced.Protocol, Assignment = UnsafeByteOperations.UnsafeWrap(synced.Assignment),
        };
    }

    public override async Task<GroupHeartbeatResponse> Heartbeat(GroupHeartbeatRequest request, ServerCallContext context)
    {
        // The watch begins first. Otherwise it would miss a rebalance that begins just after the heartbeat.
        Task<bool>? rebalance = request.WaitMs > 0 ? broker.Groups.NextRebalanceAsync(request.Group) : null;
        BrokerErrorCode error = await broker.Groups.HeartbeatAsync(request.Group, IdentityOf(request.Member), context.CancellationToken);
        if (error == BrokerErrorCode.RebalanceInProgress)
        {
            return new GroupHeartbeatResponse { RebalanceInProgress = true };
        }
        ThrowIfFailed(request.Group, error, null);
        if (rebalance is null)
        {
            return new GroupHeartbeatResponse();
        }
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, lifetime.ApplicationStopping);
        Task waiting = rebalance.WaitAsync(TimeSpan.FromMilliseconds(Math.Min(request.WaitMs, HeartbeatWaitMsMax)), clock, ending.Token);
        await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return new GroupHeartbeatResponse { RebalanceInProgress = rebalance.IsCompleted && await rebalance };
    }

    public override async Task<LeaveGroupResponse> Leave(LeaveGroupRequest request, ServerCallContext context)
    {
        LeaveResult left = await broker.Groups.LeaveAsync(
            request.Group, [.. request.Members.Select(m => new LeavingMember(m.MemberId, m.HasInstanceId ? m.InstanceId : null, m.Reason))], context.CancellationToken);
        ThrowIfFailed(request.Group, left.Error, null);
        LeaveGroupResponse response = new();
        for (int i = 0; i < left.Members.Count; i++)
        {
            Rpc.V1.LeavingMember asked = request.Members[i];
            LeaveGroupResponse.Types.Member outcome = new() { MemberId = asked.MemberId };
            if (asked.HasInstanceId)
            {
                outcome.InstanceId = asked.InstanceId;
            }
            if (left.Members[i] != BrokerErrorCode.None)
            {
                outcome.Error = BrokerErrors.Detail(left.Members[i], broker.Groups.Explain(request.Group, left.Members[i]));
            }
            response.Members.Add(outcome);
        }
        return response;
    }

    public override Task<CommitOffsetsResponse> Commit(CommitOffsetsRequest request, ServerCallContext context) =>
        _offsets.CommitAsync(request, context.Caller(), context.CancellationToken);

    public override Task<DescribeGroupResponse> Describe(DescribeGroupRequest request, ServerCallContext context) =>
        _offsets.DescribeAsync(request, context.Caller(), context.CancellationToken);

    public override Task<ListConsumerGroupsResponse> List(ListConsumerGroupsRequest request, ServerCallContext context) =>
        _offsets.ListAsync(request, context.Caller(), context.CancellationToken);

    public override Task<DeleteGroupResponse> Delete(DeleteGroupRequest request, ServerCallContext context) =>
        _offsets.DeleteAsync(request, context.Caller(), context.CancellationToken);

    public override Task<DeleteOffsetsResponse> DeleteOffsets(DeleteOffsetsRequest request, ServerCallContext context) =>
        _offsets.DeleteOffsetsAsync(request, context.Caller(), context.CancellationToken);

    private static string HostOf(IPAddress? address) =>
        address is null ? "" : $"/{(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address)}";

    private void ThrowIfFailed(string group, BrokerErrorCode error, string? message)
    {
        if (error != BrokerErrorCode.None)
        {
            throw broker.Groups.Refuse(group, error, message ?? broker.Groups.Explain(group, error));
        }
    }
}
