using StreamHouse.Contracts.Cluster;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Replication.Rosters;

/// <summary>The nodes of a cluster, as its metadata had them at some time.</summary>
/// <param name="Version">Rises with each change within a generation.</param>
/// <param name="Shape">The redundancy in force.</param>
/// <param name="Phase">Whether the cluster serves.</param>
/// <param name="Nodes">By id. Only the last few of those that have left.</param>
internal sealed record Roster(long Version, ClusterShape Shape, ClusterPhase Phase, IReadOnlyList<RosterEntry> Nodes)
{
    /// <summary>The shape for objects in folders. With a bucket those are parked ones, which need a copy for each possible replica.</summary>
    public ClusterShape ShapeOfFolders() =>
        Shape.HasBucket ? Shape with { Copies = Math.Clamp(Nodes.Count(n => n.State == NodeState.Member), 1, 5) } : Shape;

    public RosterEntry? Find(int id) => Nodes.FirstOrDefault(n => n.Id == id);

    /// <summary>Finds a node that has not left.</summary>
    public RosterEntry? Find(string name) => Nodes.FirstOrDefault(n => n.Name == name && n.State != NodeState.Left);

    /// <summary>Whether only this node surely has the metadata. That also holds after a founding or a recovery, until others have seats.</summary>
    public bool IsOnlyVoter(int id) => Find(id) is { IsSeated: true } && (Shape.Voters == 1 || Nodes.Count(n => n.IsSeated) == 1);
}

/// <summary>One data folder of a cluster.</summary>
internal sealed record RosterEntry(int Id, Guid Folder, string Name, string Address)
{
    public string Zone { get; init; } = "";

    public string Version { get; init; } = "";

    public int Schema { get; init; }

    /// <summary>Whether it has last run a release before 0.6.0, and may return. This release does not talk to those.</summary>
    public bool IsTooOld() => State != NodeState.Left && Schema > 0 && Schema < Migrations.WithQueues;

    /// <summary>How often the folder has been started. An old copy of it has a lower number, or the same with another run.</summary>
    public long Starts { get; init; }

    /// <summary>The random id of its last process.</summary>
    public Guid Run { get; init; }

    public NodeState State { get; init; } = NodeState.Member;

    /// <summary>Whether it has Raft streams to the other seated nodes. This begins before its membership, and ends after it.</summary>
    public bool IsSeated { get; init; }

    /// <summary>The node that should get the seat and the copies of this leaving one. 0 for any.</summary>
    public int Successor { get; init; }

    /// <summary>Whether it may leave with the only copy of an object.</summary>
    public bool IsForced { get; init; }
}

/// <summary>The numbers are stored.</summary>
internal enum ClusterPhase
{
    /// <summary>The founder waits for its voters.</summary>
    Forming = 0,
    Serving = 1,

    /// <summary>After a recovery, the nodes register their files.</summary>
    Registering = 2,

    /// <summary>After that, the first engine repairs the metadata with those files.</summary>
    Repairing = 3,
}

/// <summary>Names a Raft group of metadata.</summary>
/// <param name="Id">The cluster id.</param>
/// <param name="Generation">The number of recoveries.</param>
/// <param name="Recoverer">The node of the last recovery, so that two recoveries never mix. 0 without one.</param>
internal readonly record struct ClusterStamp(Guid Id, int Generation, int Recoverer)
{
    public bool IsKnown => Id != Guid.Empty;
}

/// <summary>The last entry that a node has applied. Each majority of these voters has a node with it.</summary>
internal sealed record AppliedEntry(long Index, IReadOnlyList<int> Voters);

/// <summary>What a process says about itself to another.</summary>
/// <param name="Name">Its agent id.</param>
/// <param name="Run">The random id of the process.</param>
internal sealed record NodeCard(string Name, Guid Run)
{
    public ClusterStamp Cluster { get; init; }

    /// <summary>Its node id. 0 until it has one, and until it has checked that its folder is no copy.</summary>
    public int Id { get; init; }

    public string Address { get; init; } = "";

    public long Starts { get; init; }

    /// <summary>Null unless the leader has accepted this process, and the receiver has not checked its own folder yet.</summary>
    public NodePast? Past { get; init; }

    /// <summary>See <see cref="KeptEntries"/>. Null whenever <see cref="Past"/> is, from an outdated node, and from an older program.</summary>
    public IReadOnlyDictionary<int, long>? Kept { get; init; }

    /// <summary>Null whenever <see cref="Kept"/> is, and while several voters change.</summary>
    public AppliedEntry? Applied { get; init; }

    /// <summary>Its node id, if it stops because the others lack a part of its history. Otherwise 0.</summary>
    public int ContradictedId { get; init; }

    /// <summary>Whether it has just stopped its replica. A leader answers after it has marked that absence.</summary>
    public bool IsFarewell { get; init; }

    /// <summary>See <see cref="NodeOptions.DescribeShared"/>.</summary>
    public IReadOnlyDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>();

    /// <summary>The term in which it takes calls as the leader. 0 if it does not.</summary>
    public long LeadsTerm { get; init; }

    /// <summary>Term and index of the last entry of its log.</summary>
    public long LastTerm { get; init; }

    public long LastIndex { get; init; }

    public Roster? Roster { get; init; }
}
