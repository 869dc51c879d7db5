using System.Buffers.Binary;
using StreamHouse.Raft.Hosting.Logs;

namespace StreamHouse.Raft.Hosting.Groups;

/// <summary>Converts between the core's state and the records of the log.</summary>
internal static class GroupRecords
{
    /// <summary>The term of a managed group before its first election.</summary>
    public const long FoundingTerm = 1;

    /// <summary>A managed group begins with a snapshot at index 1. So a joining replica always gets one, and can compact anywhere after it.</summary>
    public static StoredState Founding(Membership founders) => founders.HasVoters
        ? new() { Snapshot = Snapshot.Create(1, FoundingTerm, founders, default), HardState = new(FoundingTerm, ReplicaId.None, 1) }
        : new() { Snapshot = Snapshot.Founding(founders) };

    /// <summary>The records that delete a group, and leave only the tombstone if there is one.</summary>
    public static LogRecord[] OfRemoval(long group, GroupLabel? tombstone)
    {
        LogRecord removal = new(group, LogRecordKind.Removal, 0, 0, 0, default);
        return tombstone is null ? [removal] : [removal, removal with { Kind = LogRecordKind.Snapshot }, tombstone.ToRecord()];
    }

    public static LogRecord Of(long group, in Entry entry) =>
        new(group, LogRecordKind.Entry, entry.Term, entry.Index, entry.Checksum | ((long)entry.Kind << 32), entry.Data);

    public static LogRecord Of(long group, in HardState state) =>
        new(group, LogRecordKind.State, state.Term, state.Commit, (long)state.Vote.Value, default);

    public static LogRecord Of(long group, Snapshot snapshot, bool replacesLog)
    {
        byte[] membership = snapshot.Membership.Encode();
        byte[] payload = [0, 0, .. membership, .. snapshot.Data.Span];
        BinaryPrimitives.WriteUInt16LittleEndian(payload, (ushort)membership.Length);
        return new(group, replacesLog ? LogRecordKind.Snapshot : LogRecordKind.Compaction, snapshot.Term, snapshot.Index, snapshot.Checksum, payload);
    }

    public static StoredState ToState(StoredGroup stored)
    {
        LogRecord snapshot = stored.Snapshot;
        int end = sizeof(ushort) + BinaryPrimitives.ReadUInt16LittleEndian(snapshot.Payload.Span);
        if (!Membership.TryDecode(snapshot.Payload.Span[sizeof(ushort)..end], out Membership? membership))
        {
            throw new DamagedStateException($"The snapshot of group {stored.Id} has an invalid membership.");
        }
        return new()
        {
            HardState = new(stored.State.Term, ReplicaId.FromValue((ulong)stored.State.Detail), stored.State.Index),
            Snapshot = new(snapshot.Index, snapshot.Term, membership, snapshot.Payload[end..], (uint)snapshot.Detail),
            Entries = [.. stored.Entries.Select(e => new Entry(e.Index, e.Term, (EntryKind)(e.Detail >> 32), e.Payload, (uint)e.Detail))],
        };
    }
}
