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

/// <summary>Maps each gRPC request to its operations, and demands their rights before its handler runs. A request without a row fails.</summary>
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
        CreateTopicRequest r => [new(RightTo.CreateTopic, r.Name)],
        GetTopicRequest r => [new(RightTo.DescribeTopic, r.Topic, r.TopicId)],
        AlterTopicRequest r => [new(RightTo.AlterTopic(r.Partitions != 0, r.SetConfigs.Count + r.ResetConfigs.Count > 0), r.Topic)],
        DeleteTopicRequest r => [new(RightTo.DeleteTopic, r.Topic)],
        DeleteRecordsRequest r => [new(RightTo.DeleteRecords, r.Topic)],
        ListOffsetsRequest r => [new(RightTo.ListOffsets, r.Topic)],
        ListSegmentsRequest r => [new(RightTo.ListObjects, r.Topic)],
        ReadObjectRequest => [new(RightTo.ReadObjects)],
        FetchRequest r => [new(RightTo.Fetch, r.Topic, r.TopicId)],
        SubscribeRequest r => [new(RightTo.Fetch, r.Topic, r.TopicId)],
        SearchRecordsRequest r => [new(RightTo.SearchRecords, r.Topic)],
        LookupRecordsRequest r => [new(RightTo.SearchRecords, r.Topic)],
        ReplayRecordsRequest r => [new(RightTo.ReplayRecords, r.Topic), new(RightTo.ReplayIntoTopic, r.Target)],
        GetRecordRulesRequest r => [new(RightTo.DescribeRecordRules, r.Topic)],
        SetRecordSchemaRequest r => [new(RightTo.AlterRecordRules, r.Topic)],
        SetRecordMasksRequest r => [new(RightTo.AlterRecordRules, r.Topic)],
        InitProducerRequest => [new(RightTo.GetProducerId)],

        JoinGroupRequest r => [new(RightTo.BeGroupMember, r.Group)],
        SyncGroupRequest r => [new(RightTo.BeGroupMember, r.Group)],
        GroupHeartbeatRequest r => [new(RightTo.BeGroupMember, r.Group)],
        LeaveGroupRequest r => [new(RightTo.BeGroupMember, r.Group)],
        CommitOffsetsRequest r => OfGroup(RightTo.CommitOffsets, r.Group, RightTo.CommitOffsetsOfTopic, r.Offsets.Select(o => o.Topic)),
        CommitGroupOffsetsRequest r => OfGroup(RightTo.CommitOffsets, r.Group, RightTo.CommitOffsetsOfTopic, r.Offsets.Select(o => o.Topic)),
        FetchGroupOffsetsRequest r => OfGroup(RightTo.FetchOffsets, r.Group, RightTo.FilterByTopic, r.Topic.Length > 0 ? [r.Topic] : []),
        DeleteOffsetsRequest r => OfGroup(RightTo.DeleteOffsets, r.Group, RightTo.DeleteOffsetsOfTopic, r.Topics.Select(t => t.Topic)),
        DescribeGroupRequest r => [new(RightTo.DescribeGroup, r.Group)],
        DeleteGroupRequest r => [new(RightTo.DeleteGroup, r.Group)],

        ListPartitionsRequest r => [new(RightTo.DescribeTopic, r.Topic)],
        MapObjectsRequest r => [new(RightTo.ListObjects, r.Topic)],
        ListTopicSettingsRequest r => [new(RightTo.DescribeTopicSettings, r.Topic)],
        ListMembersRequest r => [new(RightTo.DescribeGroup, r.Group)],
        GetGroupLagRequest r => OfGroup(RightTo.DescribeGroup, r.Group, RightTo.FilterByTopic, r.HasTopic ? [r.Topic] : []),
        PreviewResetRequest r => [new(RightTo.PreviewReset, r.Group)],
        ApplyResetRequest r => [new(RightTo.ResetOffsets, r.Group)],

        InitTransactionsRequest r => [new(RightTo.RunTransaction, r.TransactionalId)],
        CommitTransactionOffsetsRequest r => OfGroup(RightTo.CommitOffsets, r.Group, RightTo.CommitOffsetsOfTopic, r.Offsets.Select(o => o.Topic))
            .Prepend(new(RightTo.RunTransaction, r.TransactionalId)),
        EndTransactionRequest r => [new(RightTo.RunTransaction, r.TransactionalId)],
        DescribeTransactionRequest r => [new(RightTo.DescribeTransaction, r.TransactionalId)],
        AbortTransactionRequest => [new(RightTo.AbortTransaction)],

        // Clients need these to route requests and check their login. The handlers return only the fields for that.
        GetStatusRequest { WithoutUsage: true } or DescribeClusterRequest { AddressesOnly: true } or WhoAmIRequest => [],
        DescribeClusterRequest or ListAssignmentsRequest or WatchClusterRequest => [new(RightTo.DescribeCluster)],
        GetCostRequest => [new(RightTo.DescribeCosts)],
        GetStatusRequest or GetOverviewRequest or GetHealthRequest or GetLatencyRequest or GetTimelineRequest => [new(RightTo.Monitor)],
        DrainAgentRequest => [new(RightTo.DrainAgent)],
        MovePartitionRequest or RebalanceRequest => [new(RightTo.MovePartitions)],
        ListNodesRequest or CheckNodesRequest => [new(RightTo.DescribeNodes)],
        JoinNodeRequest or LeaveNodeRequest => [new(RightTo.ChangeNodes)],
        ListReplicasRequest => [new(RightTo.DescribeReplicas)],
        ListSettingsRequest or ListServerSettingsRequest => [new(RightTo.DescribeClusterSettings)],
        ChangeSettingsRequest { Group.Length: > 0 } r => [new(RightTo.AlterGroupSettings, r.Group)],
        ChangeSettingsRequest => [new(RightTo.AlterClusterSettings)],
        ListQuotasRequest => [new(RightTo.ListQuotas)],
        ChangeQuotasRequest => [new(RightTo.ChangeQuotas)],
        ListUsersRequest => [new(RightTo.ListUsers)],
        AddUserRequest or RemoveUserRequest => [new(RightTo.ChangeUsers)],
        ListAclsRequest => [new(RightTo.ListAcls)],
        AddAclsRequest or RemoveAclsRequest => [new(RightTo.ChangeAcls)],

        // Lists leave out what the caller may not see.
        ListTopicsRequest or ListConsumerGroupsRequest or ListTransactionsRequest or GetTopicRatesRequest => [],
        SearchTopicsRequest or SearchGroupsRequest => [],

        // CheckedRecovery demands the further rights of a branch, and a super user for backups.
        ListCheckpointsRequest => [new(RightTo.ListCheckpoints)],
        CreateCheckpointRequest => [new(RightTo.CreateCheckpoint)],
        ListBranchesRequest r => [new(RightTo.ListBranches, r.Topic)],
        BranchTopicRequest r => [new(RightTo.BranchTopic, r.Topic)],
        ListDeletedTopicsRequest or BeginBackupRequest or RenewBackupRequest or ReadBackupObjectRequest or EndBackupRequest => [],

        // CheckedMirrors demands the right to describe a topic that the request names.
        DescribeMirrorsRequest => [new(RightTo.DescribeMirrors)],

        // CheckedLoads demands the right to describe a topic that the request names.
        DescribeLoadsRequest or PlanBalanceRequest => [new(RightTo.DescribeLoads)],
        SplitTopicRequest r => [new(RightTo.SplitTopic, r.Topic)],

        ListQueuesRequest r => r.HasTopic ? [new(RightTo.FilterByTopic, r.Topic)] : [],
        CreateQueueRequest r => [new(RightTo.UseQueue, r.Group), new(RightTo.UseQueueOfTopic, r.Topic)],
        DescribeQueueRequest r => [new(RightTo.DescribeQueue, r.Group), new(RightTo.DescribeQueueOfTopic, r.Topic)],
        ReceiveRequest r => [new(RightTo.UseQueue, r.Group), new(RightTo.UseQueueOfTopic, r.Topic)],
        SettleRequest r => [new(RightTo.UseQueue, r.Group), new(RightTo.UseQueueOfTopic, r.Topic)],
        RedriveQueueRequest r => [new(RightTo.UseQueue, r.Group), new(RightTo.UseQueueOfTopic, r.Topic)],
        DiscardDeadRecordsRequest r => [new(RightTo.UseQueue, r.Group), new(RightTo.UseQueueOfTopic, r.Topic)],
        ResetQueueRequest r => [new(RightTo.UseQueue, r.Group), new(RightTo.UseQueueOfTopic, r.Topic)],
        DeleteQueueRequest r => [new(RightTo.DeleteQueue, r.Group), new(RightTo.DeleteQueueOfTopic, r.Topic)],

        // AuditReader knows the name of the topic.
        ListAuditEventsRequest => [],

        // Appender checks each batch, also those of streams. CheckedRules knows who may change which password.
        ProduceRequest or ChangePasswordRequest => [],

        // Every other request of these services changes something.
        IMessage { Descriptor.File: var file } when file == MirrorReflection.Descriptor => [new(RightTo.ChangeMirrors)],
        IMessage { Descriptor.File: var file } when file == ReplicaReflection.Descriptor => [new(RightTo.ChangeReplicas)],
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
