using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.KafkaListening;
using static StreamHouse.Services.Security.Rights.AclOperation;
using static StreamHouse.Tests.Security.Table.Need;
using static StreamHouse.Tests.Security.Table.RightsRow;

namespace StreamHouse.Tests.Security.Table;

/// <summary>The rights of all Kafka APIs.</summary>
internal static class KafkaRows
{
    public static RightsRow[] All { get; } =
    [
        Row<ProduceRequest, ProduceResponse>(RawClient.ProduceOf(Topic, EngineRig.Batch(["x"])), 12, null, OnTopic(Write)),
        Row<FetchRequest, FetchResponse>(RawClient.FetchOf(Topic, 0), 12, null, OnTopic(Read)),
        Row<ListOffsetsRequest, ListOffsetsResponse>(new() { Topics = [new() { Name = Topic, Partitions = [new()] }] }, OnTopic(Describe)),
        Row<OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse>(
            new() { Topics = [new() { Name = Topic, Partitions = [new()] }] }, OnTopic(Describe) | OnCluster(ClusterAction)),
        Row<MetadataRequest, MetadataResponse>(new() { Topics = [new() { Name = Topic }] }, OnTopic(Describe)),
        Row<MetadataRequest, MetadataResponse>(new() { Topics = null }, 12, Topic, OnTopic(Describe)),
        Row<DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse>(new() { Topics = [new() { Name = Topic }] }, OnTopic(Describe)),
        Row<DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse>(new(), 0, Topic, OnTopic(Describe)),
        Row<MetadataRequest, MetadataResponse>(
            new() { Topics = [new() { Name = NewTopic }], AllowAutoTopicCreation = true },
            OnTopic(Describe, NewTopic), OnTopic(Create, NewTopic) | OnCluster(Create)),
        Row<InitProducerIdRequest, InitProducerIdResponse>(new() { TransactionalId = null }, OnTopic(Write, "*") | OnCluster(IdempotentWrite)),
        Row<InitProducerIdRequest, InitProducerIdResponse>(new() { TransactionalId = Transaction }, OnTransaction(Write)),
        Row<DescribeProducersRequest, DescribeProducersResponse>(new() { Topics = [new() { Name = Topic, PartitionIndexes = [0] }] }, OnTopic(Read)),
        Row<DescribeTransactionsRequest, DescribeTransactionsResponse>(new() { TransactionalIds = [Transaction] }, OnTransaction(Describe)),
        Row<ListTransactionsRequest, ListTransactionsResponse>(new(), 2, Transaction, OnTransaction(Describe)),
        Row<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse>(
            new() { TransactionalId = Transaction, Topics = [new() { Name = Topic, Partitions = [0] }] }, OnTransaction(Write), OnTopic(Write)),
        Row<AddOffsetsToTxnRequest, AddOffsetsToTxnResponse>(
            new() { TransactionalId = Transaction, GroupId = Group }, OnTransaction(Write), OnGroup(Read)),
        Row<TxnOffsetCommitRequest, TxnOffsetCommitResponse>(
            new() { TransactionalId = Transaction, GroupId = Group, Topics = [new() { Name = Topic, Partitions = [new()] }] }, 5, null,
            OnTransaction(Write), OnGroup(Read), OnTopic(Read)),
        Row<EndTxnRequest, EndTxnResponse>(new() { TransactionalId = Transaction }, OnTransaction(Write)),
        Row<WriteTxnMarkersRequest, WriteTxnMarkersResponse>(
            new() { Markers = [new() { Topics = [new() { Name = Topic, PartitionIndexes = [0] }] }] }, OnCluster(Alter) | OnCluster(ClusterAction)),

        Row<FindCoordinatorRequest, FindCoordinatorResponse>(new() { CoordinatorKeys = [Group] }, OnGroup(Describe)),
        Row<FindCoordinatorRequest, FindCoordinatorResponse>(new() { Key = Group }, 2, null, OnGroup(Describe)),
        Row<FindCoordinatorRequest, FindCoordinatorResponse>(new() { KeyType = 1, CoordinatorKeys = [Transaction] }, OnTransaction(Describe)),
        Row<JoinGroupRequest, JoinGroupResponse>(new() { GroupId = Group }, OnGroup(Read)),
        Row<SyncGroupRequest, SyncGroupResponse>(new() { GroupId = Group }, OnGroup(Read)),
        Row<HeartbeatRequest, HeartbeatResponse>(new() { GroupId = Group }, OnGroup(Read)),
        Row<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>(
            new() { GroupId = Group, MemberId = "m", MemberEpoch = 5, SubscribedTopicNames = [Topic] }, OnGroup(Read), OnTopic(Describe)),
        Row<ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse>(new() { GroupIds = [Group] }, OnGroup(Describe)),
        Row<ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse>(
            new() { GroupId = Group, MemberId = "m", MemberEpoch = 5, SubscribedTopicNames = [Topic] }, OnGroup(Read), OnTopic(Describe)),
        Row<ShareGroupDescribeRequest, ShareGroupDescribeResponse>(new() { GroupIds = [Group] }, OnGroup(Describe)),
        Row<DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse>(
            new() { Groups = [new() { GroupId = Group, Topics = [new() { TopicName = Topic, Partitions = [0] }] }] },
            OnGroup(Describe), OnTopic(Describe)),

        // The rights on topics need a topic id or a share group here. The recordings in share-rights.jsonl check them.
        Row<ShareFetchRequest, ShareFetchResponse>(new() { GroupId = Group, MemberId = "m" }, OnGroup(Read)),
        Row<ShareAcknowledgeRequest, ShareAcknowledgeResponse>(new() { GroupId = Group, MemberId = "m" }, OnGroup(Read)),
        Row<AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse>(new() { GroupId = Group }, OnGroup(Read)),
        Row<DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse>(new() { GroupId = Group }, OnGroup(Delete)),

        Row<LeaveGroupRequest, LeaveGroupResponse>(new() { GroupId = Group }, 1, null, OnGroup(Read)),
        Row<OffsetCommitRequest, OffsetCommitResponse>(
            new() { GroupId = Group, Topics = [new() { Name = Topic, Partitions = [new()] }] }, 9, null, OnGroup(Read), OnTopic(Read)),
        Row<OffsetFetchRequest, OffsetFetchResponse>(
            new() { Groups = [new() { GroupId = Group, Topics = [new() { Name = Topic, PartitionIndexes = [0] }] }] }, 9, null,
            OnGroup(Describe), OnTopic(Describe)),
        Row<OffsetFetchRequest, OffsetFetchResponse>(new() { GroupId = Group, Topics = null }, 7, Topic, OnGroup(Describe), OnTopic(Describe)),
        Row<OffsetDeleteRequest, OffsetDeleteResponse>(
            new() { GroupId = Group, Topics = [new() { Name = Topic, Partitions = [new()] }] }, OnGroup(Delete), OnTopic(Read)),
        Row<DescribeGroupsRequest, DescribeGroupsResponse>(new() { Groups = [Group] }, OnGroup(Describe)),
        Row<ListGroupsRequest, ListGroupsResponse>(new(), 4, Group, OnGroup(Describe) | OnCluster(Describe)),
        Row<DeleteGroupsRequest, DeleteGroupsResponse>(new() { GroupsNames = [Group] }, OnGroup(Delete)),

        Row<CreateTopicsRequest, CreateTopicsResponse>(
            new() { Topics = [new() { Name = NewTopic, NumPartitions = 1, ReplicationFactor = 1 }] }, 4, null,
            OnTopic(Create, NewTopic) | OnCluster(Create)),
        Row<CreatePartitionsRequest, CreatePartitionsResponse>(new() { Topics = [new() { Name = Topic, Count = 2 }] }, OnTopic(Alter)),
        Row<DeleteTopicsRequest, DeleteTopicsResponse>(new() { Topics = [new() { Name = Topic }] }, OnTopic(Delete) | OnCluster(Delete)),
        Row<DeleteRecordsRequest, DeleteRecordsResponse>(new() { Topics = [new() { Name = Topic, Partitions = [new()] }] }, OnTopic(Delete)),
        .. Settings(2, Topic, OnTopic(DescribeConfigs), OnTopic(AlterConfigs)),
        .. Settings(4, "", OnCluster(DescribeConfigs), OnCluster(AlterConfigs)),
        .. Settings(32, Group, OnGroup(DescribeConfigs), OnGroup(AlterConfigs)),
        Row<ListConfigResourcesRequest, ListConfigResourcesResponse>(new(), OnCluster(DescribeConfigs)),

        Row<DescribeClusterRequest, DescribeClusterResponse>(new()),
        Row<DescribeLogDirsRequest, DescribeLogDirsResponse>(new(), OnCluster(Describe)),
        Row<AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse>(
            new() { Dirs = [new() { Topics = [new() { Name = Topic, Partitions = [0] }] }] }, OnCluster(Alter)),
        Row<DescribeQuorumRequest, DescribeQuorumResponse>(new(), OnCluster(Describe)),
        Row<ElectLeadersRequest, ElectLeadersResponse>(new(), OnCluster(Alter)),
        Row<ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse>(new(), OnCluster(Describe)),
        Row<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>(new(), OnCluster(Alter)),
        Row<DescribeAclsRequest, DescribeAclsResponse>(new() { ResourceTypeFilter = 1, Operation = 1, PermissionType = 1 }, OnCluster(Describe)),
        Row<CreateAclsRequest, CreateAclsResponse>(
            new() { Creations = [new() { ResourceType = 2, Operation = 3, PermissionType = 3 }] }, OnCluster(Alter)),
        Row<DeleteAclsRequest, DeleteAclsResponse>(
            new() { Filters = [new() { ResourceTypeFilter = 6, Operation = 1, PermissionType = 1 }] }, OnCluster(Alter)),
        Row<DescribeClientQuotasRequest, DescribeClientQuotasResponse>(new(), OnCluster(DescribeConfigs)),
        Row<AlterClientQuotasRequest, AlterClientQuotasResponse>(new() { Entries = [new()] }, OnCluster(AlterConfigs)),
        Row<DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse>(new(), OnCluster(Describe)),
        Row<AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse>(new() { Deletions = [new() { Name = "x" }] }, OnCluster(Alter)),
        Row<ApiVersionsRequest, ApiVersionsResponse>(new(), 0, null) with { IsPublic = true },
        Row<SaslHandshakeRequest, SaslHandshakeResponse>(new() { Mechanism = "PLAIN" }) with { IsPublic = true },
        Row<SaslAuthenticateRequest, SaslAuthenticateResponse>(new()),
    ];

    private static RightsRow[] Settings(sbyte type, string name, Need toDescribe, Need toAlter) =>
    [
        Row<DescribeConfigsRequest, DescribeConfigsResponse>(new() { Resources = [new() { ResourceType = type, ResourceName = name }] }, toDescribe),
        Row<AlterConfigsRequest, AlterConfigsResponse>(new() { Resources = [new() { ResourceType = type, ResourceName = name }] }, toAlter),
        Row<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(
            new() { Resources = [new() { ResourceType = type, ResourceName = name }] }, toAlter),
    ];

    private static RightsRow Row<TRequest, TResponse>(TRequest request, params Need[] needs)
        where TRequest : IKafkaMessage<TRequest>
        where TResponse : IKafkaMessage<TResponse> => Row<TRequest, TResponse>(request, SupportedApis.Get(TRequest.Api).VersionMax, null, needs);

    private static RightsRow Row<TRequest, TResponse>(TRequest request, short version, string? shows, params Need[] needs)
        where TRequest : IKafkaMessage<TRequest>
        where TResponse : IKafkaMessage<TResponse> => new(
        $"{TRequest.Api}",
        async (rig, user) =>
        {
            using RawClient client = await rig.ConnectAsync(user);
            try
            {
                return Judge(await client.CallAsync<TRequest, TResponse>(request, version), version, shows);
            }
            catch (IOException)
            {
                return Verdict.NeedsLogin;
            }
        },
        needs);

    // Writing the response again finds its error codes, wherever they are.
    private static Verdict Judge<TResponse>(TResponse response, short version, string? shows)
        where TResponse : IKafkaMessage<TResponse>
    {
        List<KafkaErrorCode> errors = [];
        using KafkaBuffer buffer = new() { ErrorWritten = errors.Add };
        KafkaFrame.WriteResponse(buffer, version, 0, response);
        errors.ShouldNotContain(KafkaErrorCode.UnknownServerError);
        return errors.Exists(e => (int)e is 29 or 30 or 31 or 53) ? Verdict.Denied : RightsRow.Judge(buffer.WrittenSpan, shows);
    }
}
