using System.Runtime.InteropServices;
using StreamHouse.Records;

namespace StreamHouse.Broker.Compaction.Spilling;

/// <summary>
/// The scratch file of a pass. It consists of blocks of one size, which form chains. So a chain needs no index in memory, however long it is.
/// Every failure is a <see cref="SpillException"/>. Not thread-safe.
/// </summary>
internal sealed class SpillFile(IScratchFile file, int blockBytes, ReadPace pace) : IAsyncDisposable
{
    /// <summary>A block begins with its checksum, the length of its entries, and the position of the next block.</summary>
    public const int HeadBytes = sizeof(uint) + sizeof(int) + sizeof(long);

    /// <summary>The position after the last block of a chain.</summary>
    public const long NoBlock = -1;

    private const int LengthAt = sizeof(uint);
    private const int NextAt = LengthAt + sizeof(int);

    private long _reservedBytes;

    public static async Task<SpillFile> CreateAsync(IScratchSpace scratch, SpillMemory memory, ReadPace pace, CancellationToken ct)
    {
        try
        {
            return new SpillFile(await scratch.CreateAsync(ct), memory.BlockBytes, pace);
        }
        catch (IOException e)
        {
            throw new SpillException(e.Message, e);
        }
    }

    /// <summary>Whether more blocks of keys fit. Keys get half of the file, because their replaced offsets may need as many blocks.</summary>
    public bool HasRoomForKeys(int blocks) => _reservedBytes + ((long)blocks * blockBytes) <= file.BytesMax / 2;

    /// <summary>Returns the error for a file that is too small to help.</summary>
    public SpillException NoRoom() => new($"The disk can spare only {file.BytesMax} bytes. Add space.");

    /// <summary>Returns the position for a new block.</summary>
    public long Reserve()
    {
        long position = _reservedBytes;
        _reservedBytes += blockBytes;
        return position;
    }

    /// <summary>Fills in the head of a block, and writes the block.</summary>
    public async Task WriteAsync(long position, Memory<byte> block, int entriesBytes, long next, CancellationToken ct)
    {
        Seal(block.Span, entriesBytes, next);
        try
        {
            await file.WriteAsync(position, block, ct);
        }
        catch (IOException e)
        {
            throw new SpillException(e.Message, e);
        }
    }

    /// <summary>Reads a block, and verifies it, because a wrong offset would remove a live record.</summary>
    public async Task<(ReadOnlyMemory<byte> Entries, long Next)> ReadAsync(long position, Memory<byte> block, CancellationToken ct)
    {
        try
        {
            await file.ReadAsync(position, block, ct);
        }
        catch (IOException e)
        {
            throw new SpillException(e.Message, e);
        }
        if (MemoryMarshal.Read<uint>(block.Span) != Crc32C.Compute(block.Span[LengthAt..]))
        {
            throw new SpillException($"The scratch file is damaged at position {position}. Check the disk.");
        }
        await pace.CountAsync(block.Length, ct);
        return (block.Slice(HeadBytes, MemoryMarshal.Read<int>(block.Span[LengthAt..])), MemoryMarshal.Read<long>(block.Span[NextAt..]));
    }

    public ValueTask DisposeAsync() => file.DisposeAsync();

    private static void Seal(Span<byte> block, int entriesBytes, long next)
    {
        // The buffer comes from a pool, so its rest may hold the records of other topics.
        block[(HeadBytes + entriesBytes)..].Clear();
        MemoryMarshal.Write(block[LengthAt..], in entriesBytes);
        MemoryMarshal.Write(block[NextAt..], in next);
        MemoryMarshal.Write(block, Crc32C.Compute(block[LengthAt..]));
    }
}
