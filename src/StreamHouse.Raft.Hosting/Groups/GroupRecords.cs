using System.Buffers.Binary;
using StreamHouse.Raft.Hosting.Logs;

namespace StreamHouse.Raft.Hosting.Groups;

/// <summary>Converts between the core's state and the records of the log.</summary>
internal static class GroupRecords
{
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
