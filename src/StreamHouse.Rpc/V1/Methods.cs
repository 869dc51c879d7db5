using Grpc.Core;

namespace StreamHouse.Rpc.V1;

// Grpc.Tools generates the descriptors of the methods as private fields. The .NET client and server need them to route calls, and to replace the
// codecs of large messages.
public static partial class AdminService
{
    internal static Method<CreateTopicRequest, CreateTopicResponse> CreateTopic => __Method_CreateTopic;
    internal static Method<GetTopicRequest, GetTopicResponse> GetTopic => __Method_GetTopic;
    internal static Method<ListTopicsRequest, ListTopicsResponse> ListTopics => __Method_ListTopics;
    internal static Method<AlterTopicRequest, AlterTopicResponse> AlterTopic => __Method_AlterTopic;
    internal static Method<DeleteTopicRequest, DeleteTopicResponse> DeleteTopic => __Method_DeleteTopic;
    internal static Method<DeleteRecordsRequest, DeleteRecordsResponse> DeleteRecords => __Method_DeleteRecords;
    internal static Method<ListOffsetsRequest, ListOffsetsResponse> ListOffsets => __Method_ListOffsets;
    internal static Method<CommitGroupOffsetsRequest, CommitGroupOffsetsResponse> CommitGroupOffsets => __Method_CommitGroupOffsets;
    internal static Method<FetchGroupOffsetsRequest, FetchGroupOffsetsResponse> FetchGroupOffsets => __Method_FetchGroupOffsets;
    internal static Method<ListGroupsRequest, ListGroupsResponse> ListGroups => __Method_ListGroups;
    internal static Method<ListSegmentsRequest, ListSegmentsResponse> ListSegments => __Method_ListSegments;
    internal static Method<ReadObjectRequest, ReadObjectResponse> ReadObject => __Method_ReadObject;
    internal static Method<GetStatusRequest, GetStatusResponse> GetStatus => __Method_GetStatus;
    internal static Method<GetCostRequest, GetCostResponse> GetCost => __Method_GetCost;
}

public static partial class InspectionService
{
    internal static Method<SearchTopicsRequest, SearchTopicsResponse> SearchTopics => __Method_SearchTopics;
    internal static Method<ListPartitionsRequest, ListPartitionsResponse> ListPartitions => __Method_ListPartitions;
    internal static Method<ListLogEndsRequest, ListLogEndsResponse> ListLogEnds => __Method_ListLogEnds;
    internal static Method<ListTopicSettingsRequest, ListTopicSettingsResponse> ListTopicSettings => __Method_ListTopicSettings;
    internal static Method<ListServerSettingsRequest, ListServerSettingsResponse> ListServerSettings => __Method_ListServerSettings;
    internal static Method<MapObjectsRequest, MapObjectsResponse> MapObjects => __Method_MapObjects;
    internal static Method<SearchGroupsRequest, SearchGroupsResponse> SearchGroups => __Method_SearchGroups;
    internal static Method<ListMembersRequest, ListMembersResponse> ListMembers => __Method_ListMembers;
    internal static Method<GetGroupLagRequest, GetGroupLagResponse> GetGroupLag => __Method_GetGroupLag;
    internal static Method<PreviewResetRequest, PreviewResetResponse> PreviewReset => __Method_PreviewReset;
    internal static Method<ApplyResetRequest, ApplyResetResponse> ApplyReset => __Method_ApplyReset;
}

public static partial class ClusterService
{
    internal static Method<DescribeClusterRequest, DescribeClusterResponse> Describe => __Method_Describe;
    internal static Method<ListAssignmentsRequest, ListAssignmentsResponse> ListAssignments => __Method_ListAssignments;
    internal static Method<WatchClusterRequest, WatchClusterResponse> Watch => __Method_Watch;
    internal static Method<DrainAgentRequest, DrainAgentResponse> DrainAgent => __Method_DrainAgent;
    internal static Method<MovePartitionRequest, MovePartitionResponse> MovePartition => __Method_MovePartition;
    internal static Method<RebalanceRequest, RebalanceResponse> Rebalance => __Method_Rebalance;
    internal static Method<ListSettingsRequest, ListSettingsResponse> ListSettings => __Method_ListSettings;
    internal static Method<ChangeSettingsRequest, ChangeSettingsResponse> ChangeSettings => __Method_ChangeSettings;
    internal static Method<ListNodesRequest, ListNodesResponse> ListNodes => __Method_ListNodes;
    internal static Method<CheckNodesRequest, CheckNodesResponse> CheckNodes => __Method_CheckNodes;
    internal static Method<JoinNodeRequest, JoinNodeResponse> JoinNode => __Method_JoinNode;
    internal static Method<LeaveNodeRequest, LeaveNodeResponse> LeaveNode => __Method_LeaveNode;
}

public static partial class ReplicaService
{
    internal static Method<ListReplicasRequest, ListReplicasResponse> ListReplicas => __Method_ListReplicas;
    internal static Method<MoveReplicasRequest, ReplicaMoveResponse> MoveReplicas => __Method_MoveReplicas;
    internal static Method<UndoMoveRequest, ReplicaMoveResponse> CancelMove => __Method_CancelMove;
    internal static Method<UndoMoveRequest, ReplicaMoveResponse> RollBackMove => __Method_RollBackMove;
    internal static Method<SetReplicationFactorRequest, SetReplicationFactorResponse> SetReplicationFactor => __Method_SetReplicationFactor;
    internal static Method<ElectLeadersRequest, ElectLeadersResponse> ElectLeaders => __Method_ElectLeaders;
    internal static Method<RecoverPartitionRequest, RecoverPartitionResponse> RecoverPartition => __Method_RecoverPartition;
}

public static partial class ConsumerService
{
    internal static Method<FetchRequest, FetchResponse> Fetch => __Method_Fetch;
    internal static Method<SubscribeRequest, SubscribeResponse> Subscribe => __Method_Subscribe;
}

public static partial class GroupService
{
    internal static Method<JoinGroupRequest, JoinGroupResponse> Join => __Method_Join;
    internal static Method<SyncGroupRequest, SyncGroupResponse> Sync => __Method_Sync;
    internal static Method<GroupHeartbeatRequest, GroupHeartbeatResponse> Heartbeat => __Method_Heartbeat;
    internal static Method<LeaveGroupRequest, LeaveGroupResponse> Leave => __Method_Leave;
    internal static Method<CommitOffsetsRequest, CommitOffsetsResponse> Commit => __Method_Commit;
    internal static Method<FetchOffsetsRequest, FetchOffsetsResponse> Fetch => __Method_Fetch;
    internal static Method<DescribeGroupRequest, DescribeGroupResponse> Describe => __Method_Describe;
    internal static Method<ListConsumerGroupsRequest, ListConsumerGroupsResponse> List => __Method_List;
    internal static Method<DeleteGroupRequest, DeleteGroupResponse> Delete => __Method_Delete;
    internal static Method<DeleteOffsetsRequest, DeleteOffsetsResponse> DeleteOffsets => __Method_DeleteOffsets;
}

public static partial class ProducerService
{
    internal static Method<ProduceRequest, ProduceResponse> Produce => __Method_Produce;
    internal static Method<ProduceStreamRequest, ProduceStreamResponse> ProduceStream => __Method_ProduceStream;
    internal static Method<InitProducerRequest, InitProducerResponse> InitProducer => __Method_InitProducer;
}

public static partial class AuditService
{
    internal static Method<ListAuditEventsRequest, ListAuditEventsResponse> ListAuditEvents => __Method_ListAuditEvents;
}

public static partial class SecurityService
{
    internal static Method<WhoAmIRequest, WhoAmIResponse> WhoAmI => __Method_WhoAmI;
    internal static Method<ListUsersRequest, ListUsersResponse> ListUsers => __Method_ListUsers;
    internal static Method<AddUserRequest, AddUserResponse> AddUser => __Method_AddUser;
    internal static Method<ChangePasswordRequest, ChangePasswordResponse> ChangePassword => __Method_ChangePassword;
    internal static Method<RemoveUserRequest, RemoveUserResponse> RemoveUser => __Method_RemoveUser;
    internal static Method<ListAclsRequest, ListAclsResponse> ListAcls => __Method_ListAcls;
    internal static Method<AddAclsRequest, AddAclsResponse> AddAcls => __Method_AddAcls;
    internal static Method<RemoveAclsRequest, RemoveAclsResponse> RemoveAcls => __Method_RemoveAcls;
    internal static Method<ListQuotasRequest, ListQuotasResponse> ListQuotas => __Method_ListQuotas;
    internal static Method<ChangeQuotasRequest, ChangeQuotasResponse> ChangeQuotas => __Method_ChangeQuotas;
}

public static partial class TransactionService
{
    internal static Method<InitTransactionsRequest, InitTransactionsResponse> Init => __Method_Init;
    internal static Method<CommitTransactionOffsetsRequest, CommitTransactionOffsetsResponse> CommitOffsets => __Method_CommitOffsets;
    internal static Method<EndTransactionRequest, EndTransactionResponse> End => __Method_End;
    internal static Method<DescribeTransactionRequest, DescribeTransactionResponse> Describe => __Method_Describe;
    internal static Method<ListTransactionsRequest, ListTransactionsResponse> List => __Method_List;
    internal static Method<AbortTransactionRequest, AbortTransactionResponse> Abort => __Method_Abort;
}

public static partial class RecoveryService
{
    internal static Method<ListCheckpointsRequest, ListCheckpointsResponse> ListCheckpoints => __Method_ListCheckpoints;
    internal static Method<CreateCheckpointRequest, CreateCheckpointResponse> CreateCheckpoint => __Method_CreateCheckpoint;
    internal static Method<BranchTopicRequest, BranchTopicResponse> BranchTopic => __Method_BranchTopic;
    internal static Method<ListBranchesRequest, ListBranchesResponse> ListBranches => __Method_ListBranches;
    internal static Method<ListDeletedTopicsRequest, ListDeletedTopicsResponse> ListDeletedTopics => __Method_ListDeletedTopics;
    internal static Method<BeginBackupRequest, BeginBackupResponse> BeginBackup => __Method_BeginBackup;
    internal static Method<RenewBackupRequest, RenewBackupResponse> RenewBackup => __Method_RenewBackup;
    internal static Method<ReadBackupObjectRequest, ReadBackupObjectResponse> ReadBackupObject => __Method_ReadBackupObject;
    internal static Method<EndBackupRequest, EndBackupResponse> EndBackup => __Method_EndBackup;
}

public static partial class MirrorService
{
    internal static Method<DescribeMirrorsRequest, DescribeMirrorsResponse> DescribeMirrors => __Method_DescribeMirrors;
    internal static Method<CreateMirrorsRequest, CreateMirrorsResponse> CreateMirrors => __Method_CreateMirrors;
    internal static Method<PauseMirrorRequest, PauseMirrorResponse> PauseMirror => __Method_PauseMirror;
    internal static Method<ResumeMirrorRequest, ResumeMirrorResponse> ResumeMirror => __Method_ResumeMirror;
    internal static Method<LimitMirrorRequest, LimitMirrorResponse> LimitMirror => __Method_LimitMirror;
    internal static Method<PromoteMirrorRequest, PromoteMirrorResponse> PromoteMirror => __Method_PromoteMirror;
    internal static Method<ResetMirrorRequest, ResetMirrorResponse> ResetMirror => __Method_ResetMirror;
    internal static Method<FailBackMirrorRequest, FailBackMirrorResponse> FailBackMirror => __Method_FailBackMirror;
    internal static Method<DeleteMirrorRequest, DeleteMirrorResponse> DeleteMirror => __Method_DeleteMirror;
    internal static Method<DeleteMirrorPatternRequest, DeleteMirrorPatternResponse> DeleteMirrorPattern => __Method_DeleteMirrorPattern;
}
