using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using StreamHouse.Contracts;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Web;
using FetchRequest = StreamHouse.Rpc.V1.FetchRequest;

namespace StreamHouse.FrontEnds.Grpc.Security;

/// <summary>Demands the rights that each gRPC request needs, before its handler runs. A request that is not in the table fails.</summary>
internal sealed class RequestRights(IBroker broker) : Interceptor
{
    /// <inheritdoc/>
    public override async Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
    {
        await DemandAsync(request, context.Caller());
        return await continuation(request, context);
    }

    /// <inheritdoc/>
    public override async Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request, IServerStreamWriter<TResponse> responseStream, ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation)
    {
        await DemandAsync(request, context.Caller());
        await continuation(request, responseStream, context);
    }

    private static IEnumerable<Need> NeedsOf(object request) => request switch
    {
        CreateTopicRequest r => [new(Right.CreateTopic, r.Name)],
        GetTopicRequest r => [new(Right.DescribeTopic, r.Topic, r.TopicId)],
        AlterTopicRequest { Partitions: not 0 } r => [new(Right.AddPartitions, r.Topic)],
        AlterTopicRequest r => [new(r.SetConfigs.Count + r.ResetConfigs.Count > 0 ? Right.AlterTopicSettings : Right.DescribeTopic, r.Topic)],
        DeleteTopicRequest r => [new(Right.DeleteTopic, r.Topic)],
        DeleteRecordsRequest r => [new(Right.DeleteRecords, r.Topic)],
        ListOffsetsRequest r => [new(Right.DescribeTopic, r.Topic)],
        ListSegmentsRequest r => [new(Right.DescribeTopic, r.Topic)],
        ReadObjectRequest => [new(Right.ReadObjects)],
        FetchRequest r => [new(Right.Consume, r.Topic, r.TopicId)],
        SubscribeRequest r => [new(Right.Consume, r.Topic, r.TopicId)],
        SearchRecordsRequest r => [new(Right.Consume, r.Topic)],
        LookupRecordsRequest r => [new(Right.Consume, r.Topic)],
        ReplayRecordsRequest r => [new(Right.Consume, r.Topic), new(Right.Produce, r.Target)],
        GetRecordRulesRequest r => [new(Right.Consume, r.Topic)],
        SetRecordSchemaRequest r => [new(Right.AlterTopicSettings, r.Topic)],
        SetRecordMasksRequest r => [new(Right.AlterTopicSettings, r.Topic)],
        InitProducerRequest => [new(Right.GetProducerId)],

        JoinGroupRequest r => [new(Right.UseGroup, r.Group)],
        SyncGroupRequest r => [new(Right.UseGroup, r.Group)],
        GroupHeartbeatRequest r => [new(Right.UseGroup, r.Group)],
        LeaveGroupRequest r => [new(Right.UseGroup, r.Group)],
        CommitOffsetsRequest r => OfGroup(Right.UseGroup, r.Group, Right.Consume, r.Offsets.Select(o => o.Topic)),
        CommitGroupOffsetsRequest r => OfGroup(Right.UseGroup, r.Group, Right.Consume, r.Offsets.Select(o => o.Topic)),
        FetchOffsetsRequest r => OfGroup(Right.DescribeGroup, r.Group, Right.DescribeTopic, r.Topics.Select(t => t.Topic)),
        FetchGroupOffsetsRequest r => OfGroup(Right.DescribeGroup, r.Group, Right.DescribeTopic, r.Topic.Length > 0 ? [r.Topic] : []),
        DeleteOffsetsRequest r => OfGroup(Right.DeleteGroup, r.Group, Right.Consume, r.Topics.Select(t => t.Topic)),
        DescribeGroupRequest r => [new(Right.DescribeGroup, r.Group)],
        DeleteGroupRequest r => [new(Right.DeleteGroup, r.Group)],

        ListPartitionsRequest r => [new(Right.DescribeTopic, r.Topic)],
        MapObjectsRequest r => [new(Right.DescribeTopic, r.Topic)],
        ListTopicSettingsRequest r => [new(Right.DescribeTopicSettings, r.Topic)],
        ListMembersRequest r => [new(Right.DescribeGroup, r.Group)],
        GetGroupLagRequest r => OfGroup(Right.DescribeGroup, r.Group, Right.DescribeTopic, r.HasTopic ? [r.Topic] : []),
        PreviewResetRequest r => [new(Right.DescribeGroup, r.Group)],
        ApplyResetRequest r => [new(Right.UseGroup, r.Group)],

        InitTransactionsRequest r => [new(Right.UseTransaction, r.TransactionalId)],
        CommitTransactionOffsetsRequest r => OfGroup(Right.UseGroup, r.Group, Right.Consume, r.Offsets.Select(o => o.Topic))
            .Prepend(new(Right.UseTransaction, r.TransactionalId)),
        EndTransactionRequest r => [new(Right.UseTransaction, r.TransactionalId)],
        DescribeTransactionRequest r => [new(Right.DescribeTransaction, r.TransactionalId)],
        AbortTransactionRequest => [new(Right.AbortTransaction)],

        // Clients need these to route requests and check their login. The handlers return only the fields for that.
        GetStatusRequest { WithoutUsage: true } or DescribeClusterRequest { AddressesOnly: true } or WhoAmIRequest => [],
        GetStatusRequest or GetCostRequest or DescribeClusterRequest or ListAssignmentsRequest or WatchClusterRequest => [new(Right.DescribeCluster)],
        GetOverviewRequest or GetHealthRequest or GetLatencyRequest or GetTimelineRequest => [new(Right.DescribeCluster)],
        DrainAgentRequest or MovePartitionRequest or RebalanceRequest => [new(Right.AlterCluster)],
        ListNodesRequest or CheckNodesRequest or ListReplicasRequest => [new(Right.DescribeCluster)],
        JoinNodeRequest or LeaveNodeRequest => [new(Right.AlterCluster)],
        MoveReplicasRequest or UndoMoveRequest or SetReplicationFactorRequest => [new(Right.AlterCluster)],
        ElectLeadersRequest or RecoverPartitionRequest => [new(Right.AlterCluster)],
        ListSettingsRequest or ListServerSettingsRequest or ListQuotasRequest => [new(Right.DescribeClusterSettings)],
        ChangeSettingsRequest { Group.Length: > 0 } r => [new(Right.AlterGroupSettings, r.Group)],
        ChangeSettingsRequest or ChangeQuotasRequest => [new(Right.AlterClusterSettings)],
        ListUsersRequest or ListAclsRequest => [new(Right.DescribeCluster)],
        AddUserRequest or RemoveUserRequest or AddAclsRequest or RemoveAclsRequest => [new(Right.AlterCluster)],

        // Lists leave out what the caller may not see.
        ListTopicsRequest or ListGroupsRequest or ListConsumerGroupsRequest or ListTransactionsRequest or GetTopicRatesRequest => [],
        SearchTopicsRequest or SearchGroupsRequest => [],

        // CheckedRecovery demands the further rights of a branch, and a super user for backups.
        ListCheckpointsRequest => [new(Right.DescribeCluster)],
        CreateCheckpointRequest => [new(Right.AlterCluster)],
        ListBranchesRequest r => [new(Right.DescribeTopic, r.Topic)],
        BranchTopicRequest r => [new(Right.Consume, r.Topic)],
        ListDeletedTopicsRequest or BeginBackupRequest or RenewBackupRequest or ReadBackupObjectRequest or EndBackupRequest => [],

        // CheckedMirrors demands the right to describe a topic that the request names.
        DescribeMirrorsRequest => [new(Right.DescribeCluster)],
        CreateMirrorsRequest or PauseMirrorRequest or ResumeMirrorRequest or LimitMirrorRequest or PromoteMirrorRequest => [new(Right.AlterCluster)],
        ResetMirrorRequest or FailBackMirrorRequest or DeleteMirrorRequest or DeleteMirrorPatternRequest => [new(Right.AlterCluster)],

        // CheckedLoads demands the right to describe a topic that the request names.
        DescribeLoadsRequest or PlanBalanceRequest => [new(Right.DescribeCluster)],
        SplitTopicRequest r => [new(Right.AddPartitions, r.Topic)],

        // AuditReader knows the name of the topic.
        ListAuditEventsRequest => [],

        // Appender checks each batch, also those of streams. CheckedRules knows who may change which password.
        ProduceRequest or ChangePasswordRequest => [],
        _ => throw new InvalidOperationException($"The rights of {request.GetType().Name} are not defined."),
    };

    private static IEnumerable<Need> OfGroup(Right onGroup, string group, Right onTopics, IEnumerable<string> topics) =>
        topics.Distinct().Select(topic => new Need(onTopics, topic)).Prepend(new Need(onGroup, group));

    private async ValueTask DemandAsync(object request, Caller caller)
    {
        // The message can come long after the headers with the login.
        caller.ThrowIfEnded();
        foreach (Need need in NeedsOf(request))
        {
            if (need.TopicId is { } bytes && TopicLookup.IdOf(bytes) is var id && id != Guid.Empty)
            {
                caller.DemandById(need.Right, await broker.RequireAsync("", id));
            }
            else
            {
                caller.Demand(need.Right, need.Name);
            }
        }
    }

    private readonly record struct Need(Right Right, string Name = Acl.ClusterName, ByteString? TopicId = null);
}
