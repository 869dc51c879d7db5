using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Messages;
using Agent = StreamHouse.Rpc.V1.Agent;

namespace StreamHouse.FrontEnds.Grpc.Cluster;

/// <summary>Converts reports about the cluster to gRPC messages.</summary>
internal static class ClusterMessages
{
    public static Agent Of(AgentReport agent, IEnumerable<Client.TopicPartition> led)
    {
        Agent message = new()
        {
            Id = agent.Node.AgentId,
            NodeId = agent.Node.NodeId,
            State = agent.State.ToMessage(),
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
        message.Led.AddRange(led.Select(AnswerMessages.ToMessage));
        return message;
    }

    public static Rpc.V1.ClusterEvent Of(ClusterEvent change) => new()
    {
        Kind = change.Kind.ToMessage(),
        TimeMs = change.Time.ToUnixTimeMilliseconds(),
        Agent = Of(change.Agent, led: []),
    };

    /// <summary>Returns the state that a request selects, or null for all.</summary>
    public static Client.AssignmentState? FilterOf(Rpc.V1.AssignmentState state) =>
        state == Rpc.V1.AssignmentState.Unknown ? null
        : Enum.IsDefined(state) ? (Client.AssignmentState)state
        : throw new BrokerException(BrokerErrorCode.InvalidRequest, $"This server knows no state {state}.");
}
