namespace StreamHouse.Raft;

/// <summary>What a replica must remember besides its log. The host stores it as one record, so that a crash never splits term and vote.</summary>
/// <remarks>The core cannot detect damage in it, so the host must protect the record with a checksum.</remarks>
/// <param name="Term">The newest term that the replica has seen.</param>
/// <param name="Vote">The replica that it voted for in this term.</param>
/// <param name="Commit">An index that is committed. It only covers entries of earlier writes, so it holds even if its own write is torn.</param>
public readonly record struct HardState(long Term, ReplicaId Vote, long Commit);

/// <summary>What a replica starts from: everything that its host has read from the disk. The host must have synced all of it.</summary>
/// <remarks>A founder of a new group sets only <see cref="Snapshot"/>. A replica that joins an existing group sets nothing.</remarks>
public sealed record StoredState
{
    /// <summary>The last stored hard state.</summary>
    public HardState HardState { get; init; }

    /// <summary>The last stored snapshot. A founder without one passes <see cref="Snapshot.Founding"/>, the same at every start.</summary>
    public Snapshot? Snapshot { get; init; }

    /// <summary>The stored entries, in order and without gaps. They may begin before the snapshot's end.</summary>
    public IReadOnlyList<Entry> Entries { get; init; } = [];

    /// <summary>
    /// The last entry that the state machine contains, if it stores its own state. The host restores <see cref="Snapshot"/> itself, before the
    /// start, if the state machine is behind it. The core hands out the entries after the higher of the two.
    /// </summary>
    public long AppliedIndex { get; init; }
}

/// <summary>The stored state is damaged, and the replica must not take part in its group with it.</summary>
public sealed class DamagedStateException(string problem)
    : Exception($"{problem} Empty this replica's disk, start it with a new replica id, and replace the old id by a membership change.");
