namespace StreamHouse.Raft.Logs;

/// <summary>Refuses a stored state that no sequence of writes and crashes can have left.</summary>
internal static class StoredStateCheck
{
    /// <summary>Whether an entry has a correct checksum and contents that this version understands.</summary>
    public static bool IsSound(in Entry entry) => entry.IsIntact && entry.Kind switch
    {
        EntryKind.Command or EntryKind.Empty => true,
        EntryKind.Membership => Membership.TryDecode(entry.Data.Span, out Membership? membership) && membership.HasVoters,
        _ => false,
    };

    public static void ThrowIfDamaged(StoredState stored)
    {
        if (stored.Snapshot is { IsIntact: false })
        {
            throw new DamagedStateException("The snapshot has a wrong checksum.");
        }
        (long lastIndex, long lastTerm) = CheckEntries(stored.Entries, stored.Snapshot?.Index ?? 0, stored.Snapshot?.Term ?? 0);
        if (stored.HardState.Term < lastTerm)
        {
            throw new DamagedStateException($"The log has term {lastTerm}, but the stored term is {stored.HardState.Term}: a vote may be lost.");
        }
        long committed = Math.Max(stored.HardState.Commit, stored.AppliedIndex);
        if (committed > lastIndex)
        {
            throw new DamagedStateException($"The log ends at entry {lastIndex}, but entry {committed} was synced and committed.");
        }
    }

    private static (long Index, long Term) CheckEntries(IReadOnlyList<Entry> entries, long snapshotIndex, long snapshotTerm)
    {
        (long index, long term) = (snapshotIndex, snapshotTerm);
        foreach (Entry entry in entries)
        {
            if (!IsSound(entry))
            {
                throw new DamagedStateException($"Entry {entry.Index} has a wrong checksum or unknown contents.");
            }
            if (entry.Index <= snapshotIndex && index == snapshotIndex)
            {
                if (entry.Term > snapshotTerm || (entry.Index == snapshotIndex && entry.Term != snapshotTerm))
                {
                    throw new DamagedStateException(
                        $"The snapshot at entry {snapshotIndex} of term {snapshotTerm} does not fit entry {entry.Index} of term {entry.Term}.");
                }
                continue;
            }
            if (entry.Index != index + 1 || entry.Term < term)
            {
                throw new DamagedStateException($"Entry {entry.Index} of term {entry.Term} does not fit after entry {index} of term {term}.");
            }
            (index, term) = (entry.Index, entry.Term);
        }
        return (index, term);
    }
}
