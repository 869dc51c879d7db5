namespace StreamHouse.Broker.Compaction.Spilling;

/// <summary>A list of entries in a <see cref="SpillFile"/>.</summary>
/// <param name="First">The position of its first block.</param>
/// <param name="Entries">The number of its entries.</param>
internal readonly record struct Chain(long First, long Entries);

/// <summary>Appends entries to a new chain, through the buffer for one block. No entry spans two blocks. Not thread-safe.</summary>
internal sealed class ChainWriter
{
    private readonly SpillFile _file;
    private readonly Memory<byte> _block;
    private readonly long _first;
    private long _position;
    private int _bytes;
    private long _entries;

    public ChainWriter(SpillFile file, Memory<byte> block)
    {
        (_file, _block) = (file, block);
        _first = _position = file.Reserve();
    }

    /// <summary>Appends an entry.</summary>
    /// <returns>False if the caller must await <see cref="FlushAsync"/>, and then try again.</returns>
    public bool TryAdd(ReadOnlySpan<byte> entry)
    {
        if (!entry.TryCopyTo(_block.Span[(SpillFile.HeadBytes + _bytes)..]))
        {
            return false;
        }
        _bytes += entry.Length;
        _entries++;
        return true;
    }

    /// <summary>Writes the block, and begins another one.</summary>
    public async Task FlushAsync(CancellationToken ct)
    {
        long next = _file.Reserve();
        await _file.WriteAsync(_position, _block, _bytes, next, ct);
        (_position, _bytes) = (next, 0);
    }

    /// <summary>Writes the last block.</summary>
    public async Task<Chain> FinishAsync(CancellationToken ct)
    {
        await _file.WriteAsync(_position, _block, _bytes, SpillFile.NoBlock, ct);
        return new Chain(_first, _entries);
    }
}
