using StreamHouse.Contracts.Cluster;

namespace StreamHouse.FrontEnds.Http.Cluster;

/// <summary>Response of <c>GET /v1/cluster/nodes</c>. Without a <c>Leader</c>, the other fields are out of date.</summary>
internal sealed record NodeList(
    string? Leader, long Term, int VotersWanted, int CopiesWanted, long Objects, long MissingCopies, long LostObjects,
    IReadOnlyList<NodeDetails> Nodes)
{
    public static NodeList Of(NodesReport r) => new(
        r.Leader, r.Term, r.VotersWanted, r.CopiesWanted, r.Objects, r.MissingCopies, r.LostObjects, [.. r.Nodes.Select(NodeDetails.Of)]);
}

/// <summary>A node of a Raft cluster. An emptied folder gets a new <c>Id</c>, so a <c>Name</c> can occur twice.</summary>
internal sealed record NodeDetails(
    int Id, string Name, string Address, string State, string Seat, bool Live, string Zone, string Version, long EntriesBehind, long Copies,
    long CopyBytes, long? FreeBytes, bool Full, string Progress)
{
    public static NodeDetails Of(NodeReport n) => new(
        n.Id, n.Name, n.Address, n.State.ToString().ToLowerInvariant(), n.Seat.ToString().ToLowerInvariant(), n.IsLive, n.Zone, n.Version,
        n.EntriesBehind, n.Copies, n.CopyBytes, n.FreeBytes, n.IsFull, n.Progress);
}

/// <summary>Response of <c>GET /v1/cluster/nodes/{node}/check</c>. <c>MayStop</c> assumes that the node returns with its folder.</summary>
internal sealed record NodeCheck(string Name, bool MayStop, bool MayWipe, IReadOnlyList<NodeObstacle> Obstacles);
