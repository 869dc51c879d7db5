namespace StreamHouse.Raft;

/// <summary>Stands for all entries up to an index. Hosts store and send all five fields unchanged.</summary>
/// <param name="Index">The last entry that it covers.</param>
/// <param name="Term">The term of that entry.</param>
/// <param name="Membership">The membership after that entry.</param>
/// <param name="Data">The state, or a pointer to it. The core keeps its newest snapshot in memory, and never copies the data.</param>
/// <param name="Checksum">CRC-32C of the other fields.</param>
public sealed record Snapshot(long Index, long Term, Membership Membership, ReadOnlyMemory<byte> Data, uint Checksum)
{
    /// <summary>Whether the checksum matches the other fields.</summary>
    public bool IsIntact => Checksum == ChecksumOf(Index, Term, Membership, Data.Span);

    /// <summary>Makes a snapshot and computes its checksum.</summary>
    public static Snapshot Create(long index, long term, Membership membership, ReadOnlyMemory<byte> data)
    {
        ArgumentNullException.ThrowIfNull(membership);
        return new(index, term, membership, data, ChecksumOf(index, term, membership, data.Span));
    }

    /// <summary>The start of a new group: no entries and an empty state. All founders must use the same membership.</summary>
    public static Snapshot Founding(Membership membership) => Create(0, 0, membership, default);

    private static uint ChecksumOf(long index, long term, Membership membership, ReadOnlySpan<byte> data) =>
        ~Crc.Add(Crc.Add(Crc.Start(index, term, data.Length), membership.Encode()), data);
}
