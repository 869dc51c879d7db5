using System.Text.Json.Serialization;

namespace StreamHouse.Client;

/// <summary>The state of a Raft cluster.</summary>
/// <param name="Leader">The name of the node that leads the metadata. Null if the server reaches none; the rest is then out of date.</param>
/// <param name="Nodes">The nodes by id, including the last few that have left. API servers are not nodes.</param>
public sealed record NodesInfo(string? Leader, IReadOnlyList<NodeInfo> Nodes)
{
    /// <summary>The Raft term, which each election raises.</summary>
    public long Term { get; init; }

    /// <summary>How many voters the cluster should have.</summary>
    public int VotersWanted { get; init; }

    /// <summary>How many voters the leader has heard from in the last seconds.</summary>
    [JsonIgnore]
    public int VotersLive => Nodes.Count(n => n is { Seat: NodeSeat.Voter, IsLive: true, State: not NodeState.Left });

    /// <summary>How many copies each object should have. 0 if the objects are in a bucket.</summary>
    public int CopiesWanted { get; init; }

    /// <summary>The objects in the nodes' folders.</summary>
    public long Objects { get; init; }

    /// <summary>The copies that repair still has to make. Copies on a node that is down for a short time are not missing.</summary>
    public long MissingCopies { get; init; }

    /// <summary>The objects with records that have no sound copy on any node.</summary>
    public long LostObjects { get; init; }

    /// <summary>Returns the node with a name that has not left, or null.</summary>
    public NodeInfo? Find(string name) => Nodes.LastOrDefault(n => n.Name == name && n.State != NodeState.Left);
}

/// <summary>One node of a Raft cluster.</summary>
/// <param name="Id">The Raft id of its data folder. An emptied folder gets a new one, so a name can occur twice.</param>
/// <param name="Name">Its agent id.</param>
/// <param name="Address">Host and port of its peer port.</param>
/// <param name="State">Whether it stays.</param>
public sealed record NodeInfo(int Id, string Name, string Address, NodeState State)
{
    /// <summary>Its part in the metadata.</summary>
    public NodeSeat Seat { get; init; }

    /// <summary>Whether the leader has heard from it in the last seconds.</summary>
    [JsonPropertyName("live")]
    public bool IsLive { get; init; }

    /// <summary>Its failure zone, or empty.</summary>
    public string Zone { get; init; } = "";

    /// <summary>The version of its software.</summary>
    public string Version { get; init; } = "";

    /// <summary>How many entries of the metadata's log it lacks. 0 without a seat.</summary>
    public long EntriesBehind { get; init; }

    /// <summary>The sound copies of objects in its folder.</summary>
    public long Copies { get; init; }

    /// <summary>The size of those copies.</summary>
    public long CopyBytes { get; init; }

    /// <summary>The free space of its disk. Null if it has not reported.</summary>
    public long? FreeBytes { get; init; }

    /// <summary>Whether it refuses copies, because only the reserve for its log is left.</summary>
    [JsonPropertyName("full")]
    public bool IsFull { get; init; }

    /// <summary>What its join or leave waits for, as a sentence for operators. Empty if nothing is under way.</summary>
    public string Progress { get; init; } = "";
}

/// <summary>Whether a node stays in its cluster.</summary>
public enum NodeState
{
    /// <summary>A state that this client does not know.</summary>
    Unknown,

    /// <summary>It belongs to the cluster.</summary>
    Member,

    /// <summary>It hands its work to the others.</summary>
    Leaving,

    /// <summary>It has left, or an emptied folder has replaced it. Its folder cannot return.</summary>
    Left,
}

/// <summary>A node's part in the metadata.</summary>
public enum NodeSeat
{
    /// <summary>A seat that this client does not know.</summary>
    Unknown,

    /// <summary>It holds no metadata, and asks the leader.</summary>
    None,

    /// <summary>It receives the metadata, and does not vote.</summary>
    Learner,

    /// <summary>It holds the metadata, and can lead.</summary>
    Voter,
}
