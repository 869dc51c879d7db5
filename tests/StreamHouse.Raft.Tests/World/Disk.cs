namespace StreamHouse.Raft.Tests.World;

/// <summary>One write that a replica has asked for.</summary>
internal sealed record DiskWrite(long Number, HardState HardState, Snapshot? Snapshot, bool ReplacesLog, ReadOnlyMemory<Entry> Entries)
{
    /// <summary>The steps between which a crash can tear it: hard state, snapshot, truncation, and each entry.</summary>
    public int Steps => 3 + Entries.Length;
}

/// <summary>A disk that follows the rules on <see cref="Ready"/> to the letter, and does no more.</summary>
internal sealed class Disk(Snapshot? founding)
{
    public HardState HardState { get; set; }

    public Snapshot? Snapshot { get; set; } = founding;

    public List<Entry> Entries { get; } = [];

    /// <summary>The writes that are not synced yet.</summary>
    public Queue<DiskWrite> Pending { get; } = [];

    public long SnapshotIndex => Snapshot?.Index ?? 0;

    public long LastIndex => SnapshotIndex + Entries.Count;

    /// <summary>Whether the entry is synced, and stays so wherever a crash cuts the pending writes.</summary>
    public bool Keeps(long index, long term)
    {
        if (index <= SnapshotIndex)
        {
            return true;
        }
        if (index > LastIndex || Entries[(int)(index - SnapshotIndex - 1)].Term != term)
        {
            return false;
        }
        foreach (DiskWrite write in Pending)
        {
            if (write.Snapshot?.Index >= index)
            {
                return true;
            }
            if (write.ReplacesLog || (!write.Entries.IsEmpty && write.Entries.Span[0].Index <= index))
            {
                return false;
            }
        }
        return true;
    }

    /// <summary>Carries out the oldest pending write, or its first steps.</summary>
    public long SyncNext(int steps = int.MaxValue)
    {
        DiskWrite write = Pending.Dequeue();
        if (steps >= 1)
        {
            (HardState old, HardState) = (HardState, write.HardState);
            Violation.Unless(HardState.Term >= old.Term && HardState.Commit >= old.Commit, "monotone term and commit", "the disk goes back");
            Violation.Unless(HardState.Term > old.Term || old.Vote.IsNone || old.Vote == HardState.Vote, "one vote per term", "a vote changes");
        }
        if (steps >= 2 && write.Snapshot is { } snapshot)
        {
            Violation.Unless(snapshot.Index > SnapshotIndex, "contiguous log", "a snapshot replaces a newer one");
            Violation.Unless(write.ReplacesLog || snapshot.Index <= LastIndex, "contiguous log", "a local snapshot is ahead of the disk");
            Entries.RemoveRange(0, write.ReplacesLog ? Entries.Count : (int)(snapshot.Index - SnapshotIndex));
            Snapshot = snapshot;
        }
        if (steps >= 3 && !write.Entries.IsEmpty)
        {
            long kept = write.Entries.Span[0].Index - SnapshotIndex - 1;
            Violation.Unless(kept >= 0 && kept <= Entries.Count, "contiguous log", "a write leaves a gap");
            Entries.RemoveRange((int)kept, Entries.Count - (int)kept);
            Entries.AddRange(write.Entries.Span[..Math.Min(write.Entries.Length, steps - 3)]);
        }
        return write.Number;
    }

    /// <summary>Loses the pending writes, except for their first steps.</summary>
    public void Crash(int survivingSteps)
    {
        while (survivingSteps > 0 && Pending.TryPeek(out DiskWrite? write))
        {
            SyncNext(survivingSteps);
            survivingSteps -= write.Steps;
        }
        Pending.Clear();
    }

    public static Entry WithFlippedBit(Entry entry)
    {
        if (entry.Data.IsEmpty)
        {
            return entry with { Kind = EntryKind.Command };
        }
        byte[] data = entry.Data.ToArray();
        data[^1] ^= 1;
        return entry with { Data = data };
    }
}
