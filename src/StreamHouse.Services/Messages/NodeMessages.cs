using StreamHouse.Contracts.Cluster;
using V1 = StreamHouse.Rpc.V1;

namespace StreamHouse.Services.Messages;

/// <summary>Converts the report about a Raft cluster to gRPC messages.</summary>
internal static class NodeMessages
{
    public static V1.ListNodesResponse Of(NodesReport report) => new()
    {
        Leader = report.Leader ?? "",
        Nodes = { report.Nodes.Select(Of) },
        Term = report.Term,
        VotersWanted = report.VotersWanted,
        CopiesWanted = report.CopiesWanted,
        Objects = report.Objects,
        MissingCopies = report.MissingCopies,
        LostObjects = report.LostObjects,
    };

    public static V1.CheckNodesResponse.Types.Verdict Of(NodeVerdict verdict) => new()
    {
        Name = verdict.Name,
        MayStop = verdict.MayStop,
        MayWipe = verdict.MayWipe,
        Obstacles = { verdict.Obstacles.Select(Of) },
    };

    private static V1.CheckNodesResponse.Types.Obstacle Of(NodeObstacle obstacle) =>
        new() { Kind = obstacle.Kind, Detail = obstacle.Detail, BlocksStop = obstacle.BlocksStop, WaitHelps = obstacle.WaitHelps };

    private static V1.RaftNode Of(NodeReport node)
    {
        V1.RaftNode message = new()
        {
            Id = node.Id,
            Name = node.Name,
            Address = node.Address,
            State = Of(node.State),
            Seat = Of(node.Seat),
            Live = node.IsLive,
            Zone = node.Zone,
            Version = node.Version,
            EntriesBehind = node.EntriesBehind,
            Copies = node.Copies,
            CopyBytes = node.CopyBytes,
            Full = node.IsFull,
            Progress = node.Progress,
        };
        if (node.FreeBytes is { } free)
        {
            message.FreeBytes = free;
        }
        return message;
    }

    private static V1.NodeState Of(NodeState state) => state switch
    {
        NodeState.Member => V1.NodeState.Member,
        NodeState.Leaving => V1.NodeState.Leaving,
        NodeState.Left => V1.NodeState.Left,
        _ => throw new InvalidOperationException($"{state} is not a state."),
    };

    private static V1.NodeSeat Of(NodeSeat seat) => seat switch
    {
        NodeSeat.None => V1.NodeSeat.None,
        NodeSeat.Learner => V1.NodeSeat.Learner,
        NodeSeat.Voter => V1.NodeSeat.Voter,
        _ => throw new InvalidOperationException($"{seat} is not a seat."),
    };
}
