using static System.Buffers.Binary.BinaryPrimitives;

namespace StreamHouse.Raft.Hosting.Identity;

/// <summary>The number of a log's starts, and the random ids of the last four. A managed host stores it and greets with it as its disk id.</summary>
/// <param name="Count">From 1. It is 0 for the random disk id of an older version.</param>
/// <param name="Ids">16 bits for each start, the newest lowest.</param>
internal readonly record struct StartChain(uint Count, ulong Ids)
{
    private const uint Magic = 0x43524853;
    private const int IdBits = 16;
    private const int Length = 64 / IdBits;

    public static StartChain Of(Guid disk) => disk.ToByteArray() is var bytes && ReadUInt32LittleEndian(bytes) == Magic
        ? new(ReadUInt32LittleEndian(bytes.AsSpan(4)), ReadUInt64LittleEndian(bytes.AsSpan(8)))
        : default;

    public StartChain Add(Guid random) => new(Count + 1, (Ids << IdBits) | ReadUInt16LittleEndian(random.ToByteArray()));

    /// <summary>Whether a log with this chain has missed a start of an earlier one. It is a copy then.</summary>
    public bool Lacks(StartChain earlier) => Count > 0 && earlier.Count > 0
        && (earlier.Count > Count || (Count - earlier.Count < Length && (ushort)(Ids >> (IdBits * (int)(Count - earlier.Count))) != (ushort)earlier.Ids));

    public Guid ToDisk()
    {
        Span<byte> bytes = stackalloc byte[16];
        WriteUInt32LittleEndian(bytes, Magic);
        WriteUInt32LittleEndian(bytes[4..], Count);
        WriteUInt64LittleEndian(bytes[8..], Ids);
        return new(bytes);
    }
}
