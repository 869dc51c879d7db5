using StreamHouse.Rpc.V1;

namespace StreamHouse.Client.Administration;

/// <summary>Converts gRPC messages about a Raft cluster to the client's own types.</summary>
internal static class NodeConversions
{
    public static NodesInfo ToNodes(ListNodesResponse list) => new(list.Leader.Length > 0 ? list.Leader : null, [.. list.Nodes.Select(ToNode)])
    {
        Term = list.Term,
        VotersWanted = list.VotersWanted,
        CopiesWanted = list.CopiesWanted,
        Objects = list.Objects,
        MissingCopies = list.MissingCopies,
        LostObjects = list.LostObjects,
    };

    public static NodeCheck ToCheck(CheckNodesResponse.Types.Verdict node) => new(
        node.Name, node.MayStop, node.MayWipe, [.. node.Obstacles.Select(o => new NodeCheckObstacle(o.Kind, o.Detail, o.BlocksStop, o.WaitHelps))]);

    private static NodeInfo ToNode(RaftNode node) => new(
        node.Id, node.Name, node.Address, Enum.IsDefined(node.State) ? (NodeState)node.State : NodeState.Unknown)
    {
        Zone = node.Zone,
        Version = node.Version,
        Seat = Enum.IsDefined(node.Seat) ? (NodeSeat)node.Seat : NodeSeat.Unknown,
        IsLive = node.Live,
        EntriesBehind = node.EntriesBehind,
        Copies = node.Copies,
        CopyBytes = node.CopyBytes,
        FreeBytes = node.HasFreeBytes ? node.FreeBytes : null,
        IsFull = node.Full,
        Progress = node.Progress,
    };
}
