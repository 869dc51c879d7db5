using Riok.Mapperly.Abstractions;
using StreamHouse.Client;
using StreamHouse.Contracts.Cluster;
using V1 = StreamHouse.Rpc.V1;

namespace StreamHouse.Services.Messages;

// Nodes, assignments, replicas and loads.
internal static partial class AnswerMessages
{
    public static partial V1.AgentState ToMessage(this AgentState source);

    public static partial V1.ClusterEventKind ToMessage(this ClusterEventKind source);

    public static partial V1.DescribeClusterResponse.Types.Leaderless ToMessage(this LeaderlessPartition source);

    [MapProperty("From", "FromAgent")]
    [MapProperty("To", "ToAgent")]
    public static partial V1.RebalanceResponse.Types.Move ToMessage(this PartitionMove source);

    [MapProperty("Since", "SinceMs")]
    public static partial V1.PartitionAssignment ToMessage(this Contracts.Cluster.PartitionAssignment source);

    public static partial V1.ListNodesResponse ToMessage(this NodesReport source);

    [MapProperty("IsLive", "Live")]
    [MapProperty("IsFull", "Full")]
    private static partial V1.RaftNode ToMessage(NodeReport source);

    public static partial V1.CheckNodesResponse.Types.Verdict ToMessage(this NodeCheck source);

    public static partial V1.ListReplicasResponse ToMessage(this ReplicaPage source);

    [MapProperty("IsUnderReplicated", "UnderReplicated")]
    private static partial V1.ReplicaSet ToMessage(ReplicatedPartition source);

    [MapProperty("IsInSync", "InSync")]
    [MapProperty("IsAdding", "Adding")]
    [MapProperty("IsRemoving", "Removing")]
    private static partial V1.ReplicaSet.Types.Replica ToMessage(PartitionReplica source);

    public static partial V1.RecoverPartitionResponse ToMessage(this PartitionRecovery source);

    public static partial V1.DescribeLoadsResponse ToMessage(this LoadsInfo source);

    [MapProperty("ReportedAt", "ReportedMs")]
    private static partial V1.DescribeLoadsResponse.Types.AgentEntry ToMessage(AgentLoadInfo source);

    [MapProperty("Partition.Topic", "Topic")]
    [MapProperty("Partition.Partition", "Partition")]
    [MapProperty("HotSince", "HotSinceMs")]
    private static partial V1.DescribeLoadsResponse.Types.PartitionEntry ToMessage(PartitionLoadInfo source);

    public static partial V1.PlanBalanceResponse ToMessage(this BalanceInfo source);

    [MapProperty("Partition.Topic", "Topic")]
    [MapProperty("Partition.Partition", "Partition")]
    [MapProperty("Kind", "Action")]
    [MapProperty("From", "FromAgent")]
    [MapProperty("To", "ToAgent")]
    [MapProperty("At", "MadeMs")]
    private static partial V1.BalanceStep ToMessage(BalanceStepInfo source);
}
