using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Replication.Rosters;

/// <summary>The fingerprint of a folder's history. Counters alone repeat themselves when a folder comes back from a copy.</summary>
/// <param name="Runs">The short ids of the folder's last starts, the newest last.</param>
/// <param name="Leaderships">Where the node's last leaderships have begun.</param>
internal sealed record NodePast(IReadOnlyList<int> Runs, IReadOnlyList<Landmark> Leaderships)
{
    private const int LengthMax = 64;

    public static NodePast None { get; } = new([], []);

    public NodePast Add(Guid run) => this with { Runs = [.. Runs.TakeLast(LengthMax - 1), ShortIdOf(run)] };

    public NodePast Add(Landmark begun)
    {
        Invariant.Check(begun.Leaderships > 0, "A leadership counts itself.");
        return this with { Leaderships = [.. Leaderships.TakeLast(LengthMax - 1), begun] };
    }

    /// <summary>Whether the folder has missed the start that a roster names. It is a copy then.</summary>
    /// <param name="known">The roster's entry of the folder.</param>
    /// <param name="starts">The number of the folder's newest start.</param>
    public bool Lacks(RosterEntry known, long starts) =>
        known.Starts > starts || (starts - known.Starts < Runs.Count && Runs[Runs.Count - 1 - (int)(starts - known.Starts)] != ShortIdOf(known.Run));

    /// <summary>Whether another node's metadata cannot be a part of the history in which this node has led.</summary>
    /// <param name="tables">Where that metadata ends.</param>
    /// <param name="other">That node's past.</param>
    public bool Contradicts(Landmark tables, NodePast other) => Leaderships.Any(begun => begun.Generation == tables.Generation
        && ((tables.Head > begun.Head) != (tables.Leaderships >= begun.Leaderships)
            || other.Leaderships.Any(theirs => theirs != begun && theirs with { Head = begun.Head } == begun)));

    private static int ShortIdOf(Guid run) => System.Buffers.Binary.BinaryPrimitives.ReadInt32LittleEndian(run.ToByteArray());
}

/// <summary>A point in the history of the metadata.</summary>
/// <param name="Generation">The number of recoveries.</param>
/// <param name="Head">The last recording that has changed the tables. For the beginning of a leadership, the last one before it.</param>
/// <param name="Leaderships">The number of leaderships so far.</param>
internal readonly record struct Landmark(int Generation, long Head, long Leaderships)
{
    public static Landmark Read(SqlSession session, int generation) =>
        session.Query("SELECT head, leaderships FROM raft_position, raft_cluster", row => new Landmark(generation, row.Long(0), row.Long(1)))[0];
}
