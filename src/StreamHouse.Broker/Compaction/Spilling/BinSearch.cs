using System.Runtime.InteropServices;

namespace StreamHouse.Broker.Compaction.Spilling;

/// <summary>Finds the replaced records of one bin at a time, so the key map holds only that bin's dirty keys. Not thread-safe.</summary>
/// <param name="file">Has the bins, and gets the results.</param>
/// <param name="memory">Holds two blocks and the key map.</param>
/// <param name="firstDirty">The offset of the first dirty record.</param>
/// <param name="end">The bins have all records below this offset.</param>
internal sealed class BinSearch(SpillFile file, SpillMemory memory, long firstDirty, long end)
{
    /// <summary>
    /// The end of the records that the pass compacts. It moves back if a bin's keys do not fit into the map. The results for earlier bins stay
    /// right, because a cleanable record may replace an older one in any pass.
    /// </summary>
    public long End { get; private set; } = end;

    /// <summary>The number of dirty keys in the bins so far.</summary>
    public long Keys { get; private set; }

    /// <summary>Writes the offsets of a bin's replaced records to a new chain, in ascending order.</summary>
    public async Task<Chain> FindReplacedAsync(Chain bin, CancellationToken ct)
    {
        ChainReader reader = new(file, bin, memory.Block(0));
        ChainWriter replaced = new(file, memory.Block(1));
        KeyMap keys = new(memory.After(blocks: 2), bin.Entries);
        while (await reader.ReadAsync(ct))
        {
            Map(reader.Entries.Span, keys);
        }
        Keys += keys.Count;
        reader.Rewind();
        while (await reader.ReadAsync(ct))
        {
            while (!TryCollect(reader, keys, replaced))
            {
                await replaced.FlushAsync(ct);
            }
        }
        return await replaced.FinishAsync(ct);
    }

    // Returns false if the writer's block is full before the end of the reader's.
    private static bool TryCollect(ChainReader reader, KeyMap keys, ChainWriter replaced)
    {
        ReadOnlySpan<byte> entries = reader.Entries.Span;
        for (int at = 0; at < entries.Length;)
        {
            SpilledKey entry = new(entries[at..]);
            long offset = entry.Offset;
            if (keys.Find(entry.Id) > offset && !replaced.TryAdd(MemoryMarshal.AsBytes(new ReadOnlySpan<long>(in offset))))
            {
                reader.Skip(at);
                return false;
            }
            at += entry.Bytes.Length;
        }
        return true;
    }

    private void Map(ReadOnlySpan<byte> entries, KeyMap keys)
    {
        while (!entries.IsEmpty)
        {
            SpilledKey entry = new(entries);
            if (entry.Offset >= firstDirty && entry.Offset < End && !keys.TryPut(entry.Id, entry.Offset))
            {
                End = entry.Offset;
            }
            entries = entries[entry.Bytes.Length..];
        }
    }
}
