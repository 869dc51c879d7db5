using Grpc.Core;

namespace StreamHouse.Rpc.Peer.V1;

// Exposes the method descriptors of the service between servers. See ../../V1/Methods.cs for the reason.
public static partial class PeerService
{
    internal static Method<AppendRequest, AppendResponse> Append => __Method_Append;
    internal static Method<AwaitNewsRequest, AwaitNewsResponse> AwaitNews => __Method_AwaitNews;
    internal static Method<AskGroupRequest, AskGroupResponse> AskGroup => __Method_AskGroup;
    internal static Method<ListProducersRequest, ListProducersResponse> ListProducers => __Method_ListProducers;
    internal static Method<WriteMarkerRequest, WriteMarkerResponse> WriteMarker => __Method_WriteMarker;
    internal static Method<ClaimRequest, ClaimResponse> Claim => __Method_Claim;
    internal static Method<DeleteRecordsRequest, DeleteRecordsResponse> DeleteRecords => __Method_DeleteRecords;
    internal static Method<RefreshTopicsRequest, RefreshTopicsResponse> RefreshTopics => __Method_RefreshTopics;
    internal static Method<AppendAuditRequest, AppendAuditResponse> AppendAudit => __Method_AppendAudit;
    internal static Method<ReadActivityRequest, ReadActivityResponse> ReadActivity => __Method_ReadActivity;
    internal static Method<AskWitnessRequest, AskWitnessResponse> AskWitness => __Method_AskWitness;

    internal static Method<AskReplicasRequest, AskReplicasResponse> AskReplicas => __Method_AskReplicas;

    internal static Method<ReadTailsRequest, ReadTailsResponse> ReadTails => __Method_ReadTails;

    internal static Method<FindOffsetRequest, FindOffsetResponse> FindOffset => __Method_FindOffset;
}
