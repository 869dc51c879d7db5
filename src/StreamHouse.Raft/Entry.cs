namespace StreamHouse.Raft;

/// <summary>What an entry holds.</summary>
public enum EntryKind : byte
{
    /// <summary>A proposal for the state machine.</summary>
    Command,

    /// <summary>The first entry of a leader. It has no data, and the state machine skips it.</summary>
    Empty,

    /// <summary>The next <see cref="Raft.Membership"/>. The state machine skips it; the core acts on it when it is reported as applied.</summary>
    Membership,
}

/// <summary>One entry of the log. Hosts store and send all five fields unchanged.</summary>
/// <param name="Index">Its place in the log, from 1.</param>
/// <param name="Term">The term of the leader that made it.</param>
/// <param name="Kind">What it holds.</param>
/// <param name="Data">The payload. The core never copies it, so the memory must never change.</param>
/// <param name="Checksum">CRC-32C of the other fields. The leader computes it once; each replica checks it on receipt and at its start.</param>
public readonly record struct Entry(long Index, long Term, EntryKind Kind, ReadOnlyMemory<byte> Data, uint Checksum)
{
    /// <summary>The bytes that limits count for an entry in addition to its data.</summary>
    public const int OverheadBytes = 40;

    /// <summary>The size that limits count.</summary>
    public long SizeBytes => (long)Data.Length + OverheadBytes;

    /// <summary>Whether the checksum matches the other fields.</summary>
    public bool IsIntact => Checksum == ChecksumOf(Index, Term, Kind, Data.Span);

    /// <summary>Makes an entry and computes its checksum.</summary>
    public static Entry Create(long index, long term, EntryKind kind, ReadOnlyMemory<byte> data) =>
        new(index, term, kind, data, ChecksumOf(index, term, kind, data.Span));

    private static uint ChecksumOf(long index, long term, EntryKind kind, ReadOnlySpan<byte> data) =>
        ~Crc.Add(Crc.Start(index, term, (long)kind), data);
}
