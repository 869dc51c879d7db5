namespace StreamHouse.Broker.Compaction.Spilling;

/// <summary>Reads the entries of a chain in their order, through the buffer for one block. Not thread-safe.</summary>
internal sealed class ChainReader(SpillFile file, Chain chain, Memory<byte> block)
{
    private long _next = chain.First;

    /// <summary>The entries of the current block that were not skipped yet.</summary>
    public ReadOnlyMemory<byte> Entries { get; private set; }

    /// <summary>Reads the next block.</summary>
    /// <returns>False at the end of the chain.</returns>
    public async ValueTask<bool> ReadAsync(CancellationToken ct)
    {
        if (_next == SpillFile.NoBlock)
        {
            return false;
        }
        (Entries, _next) = await file.ReadAsync(_next, block, ct);
        return true;
    }

    /// <summary>Removes bytes from the start of <see cref="Entries"/>.</summary>
    public void Skip(int bytes) => Entries = Entries[bytes..];

    /// <summary>Returns to the place before the first block.</summary>
    public void Rewind() => (Entries, _next) = (default, chain.First);
}
