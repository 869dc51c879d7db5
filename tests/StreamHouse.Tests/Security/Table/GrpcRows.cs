using Google.Protobuf;
using Grpc.Core;
using StreamHouse.Rpc.V1;
using static StreamHouse.Services.Security.Rights.AclOperation;
using static StreamHouse.Tests.Security.Table.Need;
using static StreamHouse.Tests.Security.Table.RightsRow;

namespace StreamHouse.Tests.Security.Table;

/// <summary>The rights of all gRPC methods.</summary>
internal static class GrpcRows
{
    private const string Topic = RightsRow.Topic, Id = RightsRow.Transaction;

    private static readonly Marshaller<byte[]> Bytes = new(bytes => bytes, bytes => bytes);
    private static readonly ProduceRequest Produce = new() { Topic = Topic, Records = new() { Records = { new StreamHouse.Rpc.V1.Record() } } };

    public static RightsRow[] All { get; } =
    [
        Row("Admin/CreateTopic", new CreateTopicRequest { Name = NewTopic }, OnTopic(Create, NewTopic) | OnCluster(Create)),
        Row("Admin/GetTopic", new GetTopicRequest { Topic = Topic }, OnTopic(Describe)),
        Row("Admin/GetTopic", _ => new GetTopicRequest { Topic = Topic }, "retention.ms", OnTopic(Describe), OnTopic(DescribeConfigs)),
        Row("Admin/GetTopic", rig => new GetTopicRequest { Topic = "other", TopicId = IdOf(rig) }, null, OnTopic(Describe)),
        Row("Admin/ListTopics", _ => new ListTopicsRequest(), Topic, OnTopic(Describe)),
        Row("Admin/AlterTopic", new AlterTopicRequest { Topic = Topic }, OnTopic(Describe)),
        Row("Admin/AlterTopic", new AlterTopicRequest { Topic = Topic, ResetConfigs = { "retention.ms" } }, OnTopic(AlterConfigs)),
        Row("Admin/AlterTopic", new AlterTopicRequest { Topic = Topic, Partitions = 2 }, OnTopic(Alter)),
        Row("Admin/AlterTopic", new AlterTopicRequest { Topic = Topic, Partitions = 2, ResetConfigs = { "retention.ms" } }, OnTopic(Alter),
            OnTopic(AlterConfigs)),
        Row("Admin/DeleteTopic", new DeleteTopicRequest { Topic = Topic }, OnTopic(Delete) | OnCluster(Delete)),
        Row("Admin/DeleteRecords", new DeleteRecordsRequest { Topic = Topic }, OnTopic(Delete)),
        Row("Admin/ListOffsets", new ListOffsetsRequest { Topic = Topic }, OnTopic(Describe)),
        Row("Admin/CommitGroupOffsets", new CommitGroupOffsetsRequest { Group = Group, Offsets = { new GroupOffset { Topic = Topic } } },
            OnGroup(Read), OnTopic(Read)),
        Row("Admin/FetchGroupOffsets", new FetchGroupOffsetsRequest { Group = Group, Topic = Topic }, OnGroup(Describe), OnTopic(Describe)),
        Row("Admin/FetchGroupOffsets", _ => new FetchGroupOffsetsRequest { Group = Group }, Topic, OnGroup(Describe), OnTopic(Describe)),
        Row("Admin/ListSegments", new ListSegmentsRequest { Topic = Topic }, OnTopic(Describe)),
        Row("Admin/ReadObject", new ReadObjectRequest { Key = "x" }, OnCluster(ClusterAction)),
        Row("Admin/GetStatus", new GetStatusRequest(), OnCluster(Describe)),
        Row("Admin/GetStatus", new GetStatusRequest { WithoutUsage = true }),
        Row("Admin/GetStatus", _ => new GetStatusRequest { WithoutUsage = true }, "unified", OnCluster(Describe)),
        Row("Admin/GetCost", new GetCostRequest(), OnCluster(Describe)),

        Row("Insight/GetOverview", new GetOverviewRequest(), OnCluster(Describe)),
        Row("Insight/GetHealth", new GetHealthRequest(), OnCluster(Describe)),
        Row("Insight/GetTopicRates", new GetTopicRatesRequest()),
        Row("Insight/GetLatency", new GetLatencyRequest(), OnCluster(Describe)),
        Row("Insight/GetTimeline", new GetTimelineRequest(), OnCluster(Describe)),
        Row("Inspection/SearchTopics", _ => new SearchTopicsRequest(), Topic, OnTopic(Describe)),
        Row("Inspection/ListPartitions", new ListPartitionsRequest { Topic = Topic }, OnTopic(Describe)),
        Row("Inspection/ListTopicSettings", new ListTopicSettingsRequest { Topic = Topic }, OnTopic(DescribeConfigs)),
        Row("Inspection/MapObjects", new MapObjectsRequest { Topic = Topic }, OnTopic(Describe)),
        Row("Inspection/SearchGroups", _ => new SearchGroupsRequest(), Group, OnGroup(Describe)),
        Row("Inspection/ListMembers", new ListMembersRequest { Group = Group }, OnGroup(Describe)),
        Row("Inspection/GetGroupLag", _ => new GetGroupLagRequest { Group = Group }, Topic, OnGroup(Describe), OnTopic(Describe)),
        Row("Inspection/GetGroupLag", new GetGroupLagRequest { Group = Group, Topic = Topic }, OnGroup(Describe), OnTopic(Describe)),
        Row("Inspection/PreviewReset",
            new PreviewResetRequest
            {
                Group = Group, Target = PreviewResetRequest.Types.Target.Latest, Topics = { new TopicPartitions { Topic = Topic } },
            },
            OnGroup(Describe), OnTopic(Describe)),
        Row("Inspection/ApplyReset", new ApplyResetRequest { Group = Group, Moves = { new ResetMove { Topic = Topic } } },
            OnGroup(Read), OnTopic(Read)),

        Row("Cluster/Describe", new DescribeClusterRequest(), OnCluster(Describe)),
        Row("Cluster/Describe", new DescribeClusterRequest { AddressesOnly = true }),
        Row("Cluster/ListAssignments", new ListAssignmentsRequest(), OnCluster(Describe)),
        Row("Cluster/Watch", new WatchClusterRequest(), OnCluster(Describe)),
        Row("Cluster/DrainAgent", new DrainAgentRequest(), OnCluster(Alter)),
        Row("Cluster/MovePartition", new MovePartitionRequest(), OnCluster(Alter)),
        Row("Cluster/Rebalance", new RebalanceRequest(), OnCluster(Alter)),
        Row("Replica/ListReplicas", new ListReplicasRequest(), OnCluster(Describe)),
        Row("Replica/MoveReplicas", new MoveReplicasRequest(), OnCluster(Alter)),
        Row("Replica/CancelMove", new UndoMoveRequest(), OnCluster(Alter)),
        Row("Replica/RollBackMove", new UndoMoveRequest(), OnCluster(Alter)),
        Row("Replica/SetReplicationFactor", new SetReplicationFactorRequest(), OnCluster(Alter)),
        Row("Replica/ElectLeaders", new ElectLeadersRequest(), OnCluster(Alter)),
        Row("Replica/RecoverPartition", new RecoverPartitionRequest(), OnCluster(Alter)),
        Row("Cluster/ListNodes", new ListNodesRequest(), OnCluster(Describe)),
        Row("Cluster/CheckNodes", new CheckNodesRequest(), OnCluster(Describe)),
        Row("Cluster/JoinNode", new JoinNodeRequest(), OnCluster(Alter)),
        Row("Cluster/LeaveNode", new LeaveNodeRequest(), OnCluster(Alter)),
        Row("Recovery/ListCheckpoints", new ListCheckpointsRequest(), OnCluster(Describe)),
        Row("Recovery/CreateCheckpoint", new CreateCheckpointRequest(), OnCluster(Alter)),
        Row("Recovery/ListBranches", new ListBranchesRequest { Topic = Topic }, OnTopic(Describe)),
        Row("Recovery/ListDeletedTopics", new ListDeletedTopicsRequest()),
        Row("Recovery/BranchTopic", new BranchTopicRequest { Topic = Topic, Name = NewTopic }, OnTopic(Read), OnTopic(Create, NewTopic) | OnCluster(Create)),
        Row("Recovery/BeginBackup", new BeginBackupRequest()) with { NeedsSuperUser = true },
        Row("Recovery/RenewBackup", new RenewBackupRequest()) with { NeedsSuperUser = true },
        Row("Recovery/ReadBackupObject", new ReadBackupObjectRequest()) with { NeedsSuperUser = true },
        Row("Recovery/EndBackup", new EndBackupRequest()) with { NeedsSuperUser = true },
        Row("Mirror/DescribeMirrors", new DescribeMirrorsRequest(), OnCluster(Describe)),
        Row("Mirror/DescribeMirrors", new DescribeMirrorsRequest { Topic = Topic }, OnCluster(Describe), OnTopic(Describe)),
        Row("Mirror/CreateMirrors", new CreateMirrorsRequest(), OnCluster(Alter)),
        Row("Mirror/PauseMirror", new PauseMirrorRequest(), OnCluster(Alter)),
        Row("Mirror/ResumeMirror", new ResumeMirrorRequest(), OnCluster(Alter)),
        Row("Mirror/LimitMirror", new LimitMirrorRequest(), OnCluster(Alter)),
        Row("Mirror/PromoteMirror", new PromoteMirrorRequest(), OnCluster(Alter)),
        Row("Mirror/ResetMirror", new ResetMirrorRequest(), OnCluster(Alter)),
        Row("Mirror/FailBackMirror", new FailBackMirrorRequest(), OnCluster(Alter)),
        Row("Mirror/DeleteMirror", new DeleteMirrorRequest(), OnCluster(Alter)),
        Row("Mirror/DeleteMirrorPattern", new DeleteMirrorPatternRequest(), OnCluster(Alter)),
        Row("Elasticity/DescribeLoads", new DescribeLoadsRequest(), OnCluster(Describe)),
        Row("Elasticity/DescribeLoads", new DescribeLoadsRequest { Topic = Topic }, OnCluster(Describe), OnTopic(Describe)),
        Row("Elasticity/PlanBalance", new PlanBalanceRequest(), OnCluster(Describe)),
        Row("Elasticity/SplitTopic", new SplitTopicRequest { Topic = Topic, Partitioner = "murmur2" }, OnTopic(Alter)),
        Row("Elasticity/SplitTopic", new SplitTopicRequest { Topic = Topic, DryRun = true }, OnTopic(Alter)),
        Row("Cluster/ListSettings", new ListSettingsRequest(), OnCluster(DescribeConfigs)),
        Row("Inspection/ListServerSettings", new ListServerSettingsRequest(), OnCluster(DescribeConfigs)),
        Row("Cluster/ChangeSettings", new ChangeSettingsRequest(), OnCluster(AlterConfigs)),
        Row("Cluster/ChangeSettings", new ChangeSettingsRequest { Group = Group }, OnGroup(AlterConfigs)),

        Row("Consumer/Fetch", new FetchRequest { Topic = Topic }, OnTopic(Read)),
        Row("Consumer/Fetch", rig => new FetchRequest { Topic = "other", TopicId = IdOf(rig) }, null, OnTopic(Read)),
        Row("Consumer/Subscribe", new SubscribeRequest { Topic = Topic, HeartbeatMs = 10 }, OnTopic(Read)),
        Row("Producer/Produce", Produce, OnTopic(Write)),
        Row("Producer/Produce", rig => new ProduceRequest(Produce) { Topic = "other", TopicId = IdOf(rig) }, null, OnTopic(Write)),
        Row("Producer/ProduceStream", new ProduceStreamRequest { Request = Produce }, OnTopic(Write)),
        Row("Producer/Produce", new ProduceRequest(Produce) { TransactionalId = Id, ProducerId = 1 }, OnTopic(Write), OnTransaction(Write)),
        Row("Producer/InitProducer", new InitProducerRequest(), OnTopic(Write, "*") | OnCluster(IdempotentWrite)),

        Row("Group/Join", new JoinGroupRequest { Group = Group }, OnGroup(Read)),
        Row("Group/Sync", new SyncGroupRequest { Group = Group }, OnGroup(Read)),
        Row("Group/Heartbeat", new GroupHeartbeatRequest { Group = Group }, OnGroup(Read)),
        Row("Group/Leave", new LeaveGroupRequest { Group = Group }, OnGroup(Read)),
        Row("Group/Commit", new CommitOffsetsRequest { Group = Group, Offsets = { new GroupOffset { Topic = Topic } } }, OnGroup(Read),
            OnTopic(Read)),
        Row("Group/Describe", new DescribeGroupRequest { Group = Group }, OnGroup(Describe)),
        Row("Group/List", _ => new ListConsumerGroupsRequest(), Group, OnGroup(Describe) | OnCluster(Describe)),
        Row("Group/Delete", new DeleteGroupRequest { Group = Group }, OnGroup(Delete)),
        Row("Group/DeleteOffsets", new DeleteOffsetsRequest { Group = Group, Topics = { new TopicPartitions { Topic = Topic } } }, OnGroup(Delete),
            OnTopic(Read)),

        Row("Transaction/Init", new InitTransactionsRequest { TransactionalId = Id, TimeoutMs = 1000 }, OnTransaction(Write)),
        Row("Transaction/CommitOffsets",
            new CommitTransactionOffsetsRequest { TransactionalId = Id, Group = Group, Offsets = { new GroupOffset { Topic = Topic } } },
            OnTransaction(Write), OnGroup(Read), OnTopic(Read)),
        Row("Transaction/End", new EndTransactionRequest { TransactionalId = Id }, OnTransaction(Write)),
        Row("Transaction/Describe", new DescribeTransactionRequest { TransactionalId = Id }, OnTransaction(Describe)),
        Row("Transaction/Abort", new AbortTransactionRequest { TransactionalId = Id }, OnCluster(Alter) | OnCluster(ClusterAction)),
        Row("Transaction/List", _ => new ListTransactionsRequest(), Id, OnTransaction(Describe)),

        Row("Record/Search", new SearchRecordsRequest { Topic = Topic }, OnTopic(Read)),
        Row("Record/Lookup", new LookupRecordsRequest { Topic = Topic }, OnTopic(Read)),
        Row("Record/Replay", new ReplayRecordsRequest { Topic = Topic, Target = NewTopic }, OnTopic(Read), OnTopic(Write, NewTopic)),
        Row("Record/GetRules", new GetRecordRulesRequest { Topic = Topic }, OnTopic(Read)),
        Row("Record/SetSchema", new SetRecordSchemaRequest { Topic = Topic }, OnTopic(AlterConfigs)),
        Row("Record/SetMasks", new SetRecordMasksRequest { Topic = Topic }, OnTopic(AlterConfigs)),

        Row("Security/WhoAmI", new WhoAmIRequest()),
        Row("Security/ListUsers", new ListUsersRequest(), OnCluster(Describe)),
        Row("Security/AddUser", new AddUserRequest(), OnCluster(Alter)),
        Row("Security/ChangePassword", new ChangePasswordRequest { Name = "bob" }, OnCluster(Alter)),
        Row("Security/ChangePassword", new ChangePasswordRequest { Name = "alice" }),
        Row("Security/RemoveUser", new RemoveUserRequest(), OnCluster(Alter)),
        Row("Security/ListAcls", new ListAclsRequest(), OnCluster(Describe)),
        Row("Security/AddAcls", new AddAclsRequest(), OnCluster(Alter)),
        Row("Security/RemoveAcls", new RemoveAclsRequest(), OnCluster(Alter)),
        Row("Audit/ListAuditEvents", new ListAuditEventsRequest(), OnTopic(Read, "__audit")),
        Row("Security/ListQuotas", new ListQuotasRequest(), OnCluster(DescribeConfigs)),
        Row("Security/ChangeQuotas", new ChangeQuotasRequest(), OnCluster(AlterConfigs)),

        Row("Queue/CreateQueue", new CreateQueueRequest { Topic = Topic, Group = Group }, OnGroup(Read), OnTopic(Read)),
        Row("Queue/DescribeQueue", new DescribeQueueRequest { Topic = Topic, Group = Group }, OnGroup(Describe), OnTopic(Describe)),
        Row("Queue/Receive", new ReceiveRequest { Topic = Topic, Group = Group }, OnGroup(Read), OnTopic(Read)),
        Row("Queue/Settle", new SettleRequest { Topic = Topic, Group = Group }, OnGroup(Read), OnTopic(Read)),
        Row("Queue/RedriveQueue", new RedriveQueueRequest { Topic = Topic, Group = Group }, OnGroup(Read), OnTopic(Read)),
        Row("Queue/DiscardDeadRecords", new DiscardDeadRecordsRequest { Topic = Topic, Group = Group }, OnGroup(Read), OnTopic(Read)),
        Row("Queue/ResetQueue", new ResetQueueRequest { Topic = Topic, Group = Group }, OnGroup(Read), OnTopic(Read)),
        Row("Queue/DeleteQueue", new DeleteQueueRequest { Topic = Topic, Group = Group }, OnGroup(Delete), OnTopic(Read)),
        Row("Queue/ListQueues", new ListQueuesRequest { Topic = Topic }, OnTopic(Describe)),

        Row("grpc.health.v1.Health/Check", new WhoAmIRequest()) with { IsPublic = true },
        Row("grpc.health.v1.Health/Watch", new WhoAmIRequest()) with { IsPublic = true },
        Row("grpc.reflection.v1.ServerReflection/ServerReflectionInfo", new WhoAmIRequest()),
        Row("grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo", new WhoAmIRequest()),
    ];

    private static ByteString IdOf(SecuredRig rig) =>
        ByteString.CopyFrom(rig.Engine.Broker.Topics.Find(Topic)!.Id.Value.ToByteArray(bigEndian: true));

    private static RightsRow Row(string method, IMessage request, params Need[] needs) => Row(method, _ => request, null, needs);

    // On the wire, every kind of method takes one message and answers with at least one.
    private static RightsRow Row(string name, Func<SecuredRig, IMessage> request, string? shows, params Need[] needs)
    {
        string[] parts = name.Split('/');
        Method<byte[], byte[]> method = new(
            MethodType.ServerStreaming, parts[0].Contains('.') ? parts[0] : $"streamhouse.v1.{parts[0]}Service", parts[1], Bytes, Bytes);
        return new RightsRow(method.FullName, SendAsync, needs);

        async Task<Verdict> SendAsync(SecuredRig rig, string? user)
        {
            Grpc.Core.Metadata headers = user is null ? [] : [new("authorization", $"{SecuredRig.Basic(user, $"{user}-secret")}")];
            using AsyncServerStreamingCall<byte[]> call = rig.Grpc.Channel.CreateCallInvoker()
                .AsyncServerStreamingCall(method, null, new CallOptions(headers), request(rig).ToByteArray());
            try
            {
                return Judge(await call.ResponseStream.MoveNext() ? call.ResponseStream.Current : [], shows);
            }
            catch (RpcException e) when (e.StatusCode is not (StatusCode.Internal or StatusCode.Unknown or StatusCode.Unimplemented))
            {
                return e.StatusCode switch
                {
                    StatusCode.Unauthenticated => Verdict.NeedsLogin,
                    StatusCode.PermissionDenied => Verdict.Denied,
                    _ => Verdict.Served,
                };
            }
        }
    }
}
