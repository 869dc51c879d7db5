using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Services.Listening;
using Agent = StreamHouse.Rpc.V1.Agent;
using PartitionName = StreamHouse.Rpc.V1.PartitionName;

namespace StreamHouse.FrontEnds.Grpc.Cluster;

/// <summary>Converts reports about the cluster to gRPC messages.</summary>
internal static class ClusterMessages
{
    public static Agent Of(AgentReport agent, bool withPartitions)
    {
        Agent message = new()
        {
            Id = agent.Node.AgentId,
            NodeId = agent.Node.NodeId,
            State = Of(agent.State),
            Role = agent.Role,
            Reason = agent.Reason ?? "",
            Fault = agent.Fault ?? "",
            Incarnation = agent.Node.Incarnation.ToString("D"),
            Version = agent.Node.Session.IsAlone ? ServerIdentity.Version : agent.Node.Session.Version,
            Zone = agent.Node.Session.Zone,
            AgentGroup = agent.Node.Session.AgentGroup,
            Capacity = agent.Node.Session.Capacity,
            Partitions = agent.Partitions.Count,
            GroupShards = agent.GroupShards,
        };
        foreach ((string listener, string address) in agent.Node.Session.Endpoints)
        {
            message.Addresses.Add(listener, address);
        }
        message.Led.AddRange(withPartitions ? agent.Partitions.Select(Of) : []);
        return message;
    }

    public static Rpc.V1.AgentState Of(AgentState state) => state switch
    {
        AgentState.Running => Rpc.V1.AgentState.Running,
        AgentState.Draining => Rpc.V1.AgentState.Draining,
        AgentState.Expired => Rpc.V1.AgentState.Expired,
        AgentState.Unreachable => Rpc.V1.AgentState.Unreachable,
        _ => throw new InvalidOperationException($"{state} is not a state."),
    };

    public static PartitionName Of(NamedPartition partition) => new() { Topic = partition.Topic, Partition = partition.Partition };

    public static Rpc.V1.PartitionAssignment Of(PartitionAssignment assignment) => new()
    {
        Partition = Of(assignment.Partition),
        State = assignment.State switch
        {
            AssignmentState.Active => Rpc.V1.AssignmentState.Active,
            AssignmentState.Moving => Rpc.V1.AssignmentState.Moving,
            AssignmentState.Offline => Rpc.V1.AssignmentState.Offline,
            _ => throw new InvalidOperationException($"{assignment.State} is not a state."),
        },
        Leader = assignment.Leader ?? "",
        LeaderEpoch = assignment.LeaderEpoch,
        Target = assignment.Target ?? "",
        PinnedTo = assignment.PinnedTo ?? "",
        BalancedTo = assignment.BalancedTo ?? "",
        SinceMs = assignment.Since.ToUnixTimeMilliseconds(),
        MayBeOlder = assignment.MayBeOlder,
        Reason = assignment.Reason ?? "",
    };

    public static Rpc.V1.ClusterEvent Of(ClusterEvent change) => new()
    {
        Kind = change.Kind switch
        {
            ClusterEventKind.Present => Rpc.V1.ClusterEventKind.Present,
            ClusterEventKind.Joined => Rpc.V1.ClusterEventKind.Joined,
            ClusterEventKind.Lost => Rpc.V1.ClusterEventKind.Lost,
            ClusterEventKind.Health => Rpc.V1.ClusterEventKind.Health,
            _ => throw new InvalidOperationException($"{change.Kind} is not a kind of event."),
        },
        TimeMs = change.Time.ToUnixTimeMilliseconds(),
        Agent = Of(change.Agent, withPartitions: false),
    };

    /// <summary>Returns the state that a request selects, or null for all.</summary>
    public static AssignmentState? FilterOf(Rpc.V1.AssignmentState state) => state switch
    {
        Rpc.V1.AssignmentState.Unknown => null,
        Rpc.V1.AssignmentState.Active => AssignmentState.Active,
        Rpc.V1.AssignmentState.Moving => AssignmentState.Moving,
        Rpc.V1.AssignmentState.Offline => AssignmentState.Offline,
        _ => throw new BrokerException(BrokerErrorCode.InvalidRequest, $"This server knows no state {state}."),
    };
}
