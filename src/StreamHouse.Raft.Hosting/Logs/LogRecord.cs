namespace StreamHouse.Raft.Hosting.Logs;

/// <summary>One change of a group's durable state. <see cref="StoredGroup.Apply"/> defines its effect.</summary>
/// <param name="Group">The id of the group. The host keeps the node's identity in group 0.</param>
/// <param name="Kind">Decides what the other fields mean.</param>
/// <param name="Term">The term of the entry, the state or the snapshot.</param>
/// <param name="Index">The index of the entry or the snapshot. For a state, the commit index.</param>
/// <param name="Detail">The checksum and the kind of an entry, the vote of a state, or the checksum of a snapshot.</param>
/// <param name="Payload">The data of an entry. For a snapshot, its membership and its data.</param>
public readonly record struct LogRecord(long Group, LogRecordKind Kind, long Term, long Index, long Detail, ReadOnlyMemory<byte> Payload);

/// <summary>The kinds of <see cref="LogRecord"/>. The numbers are part of the file format.</summary>
public enum LogRecordKind : byte
{
    /// <summary>No record.</summary>
    None = 0,

    /// <summary>An entry. It replaces the entries from its index on.</summary>
    Entry = 1,

    /// <summary>Term, vote and commit index, in one record.</summary>
    State = 2,

    /// <summary>A snapshot that replaces all entries.</summary>
    Snapshot = 3,

    /// <summary>A snapshot that replaces the entries up to its index, and keeps the later ones.</summary>
    Compaction = 4,

    /// <summary>What the host knows about the replica besides Raft's state. Only StreamHouse's own server writes it.</summary>
    Label = 5,

    /// <summary>Deletes all records of the group. Only StreamHouse's own server writes it.</summary>
    Removal = 6,
}
