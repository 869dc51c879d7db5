using StreamHouse.Contracts.Cluster;
using StreamHouse.FrontEnds.Grpc.Errors;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Replicas;

namespace StreamHouse.FrontEnds.Grpc.Cluster;

/// <summary>Converts reports about replicas to gRPC messages.</summary>
internal static class ReplicaMessages
{
    public static ListReplicasResponse Of(ReplicaPage page) => new()
    {
        Partitions = { page.Partitions.Select(Of) },
        Total = page.Total,
        Agents = { page.Agents },
        Counts = new()
        {
            Partitions = page.Counts.Partitions,
            UnderReplicated = page.Counts.UnderReplicated,
            Migrating = page.Counts.Migrating,
            Offline = page.Counts.Offline,
        },
    };

    public static ElectLeadersResponse.Types.Election Of(Election election) => new()
    {
        Partition = ClusterMessages.Of(election.Partition),
        Error = election.Refusal is { } refusal ? BrokerErrors.Detail(refusal.Code, refusal.Message) : null,
    };

    public static RecoverPartitionResponse Of(PartitionRecovery recovery) => new()
    {
        Survivor = recovery.Survivor ?? "",
        TieredEndOffset = recovery.TieredEndOffset,
        EndOffset = recovery.EndOffset,
        Missing = { recovery.Missing },
    };

    private static ReplicaSet Of(ReplicatedPartition partition) => new()
    {
        Partition = new PartitionName { Topic = partition.Topic.Name, Partition = partition.Partition },
        State = (ReplicaSet.Types.State)partition.State,
        Step = (ReplicaSet.Types.Step)partition.Replicas.Step,
        Leader = partition.Leader ?? "",
        UnderReplicated = partition.Replicas.IsUnderReplicated,
        Replicas = { partition.Replicas.Replicas.Select(Of) },
        FormerAgents = { partition.Replicas.FormerAgents },
    };

    private static ReplicaSet.Types.Replica Of(ReplicaInfo replica)
    {
        ReplicaSet.Types.Replica message = new()
        {
            Agent = replica.Holder.AgentId,
            NodeId = replica.Holder.NodeId,
            Zone = replica.Holder.Zone,
            Role = replica.Role switch
            {
                ReplicaRole.Leader => ReplicaSet.Types.Role.Leader,
                ReplicaRole.Follower => ReplicaSet.Types.Role.Follower,
                ReplicaRole.Learner => ReplicaSet.Types.Role.Learner,
                ReplicaRole.Offline => ReplicaSet.Types.Role.Offline,
                _ => throw new InvalidOperationException($"{replica.Role} is not a role."),
            },
            InSync = replica.IsInSync,
            Adding = replica.IsAdding,
            Removing = replica.IsRemoving,
        };
        if (replica.LagRecords is { } lag)
        {
            message.Lag = lag;
        }
        return message;
    }
}
