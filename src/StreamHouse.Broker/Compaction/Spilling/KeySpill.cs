using System.Runtime.InteropServices;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Records;

namespace StreamHouse.Broker.Compaction.Spilling;

/// <summary>
/// Writes the key and the offset of each record to one of several bins. A hash chooses the bin, so all records of a key meet there, in the order of
/// their offsets. Not thread-safe.
/// </summary>
/// <remarks>
/// An open batch cannot wait for the disk. So <see cref="Stage"/> collects entries in memory, and <see cref="DistributeAsync"/> writes them.
/// </remarks>
internal sealed class KeySpill
{
    private readonly SpillFile _file;
    private readonly RecordBatchReader _reader;
    private readonly ChainWriter[] _bins;
    private readonly Memory<byte> _staged;
    private readonly long _batchOffsetsMax;
    private readonly ulong _seed;
    private int _stagedBytes;
    private int _distributedBytes;

    // All records below this offset are staged. A batch may come again: if its keys did not fit, or if a merge has joined its slice to the next one.
    private long _next;

    /// <exception cref="SpillException">The file has no room for one block of each bin.</exception>
    public KeySpill(SpillFile file, SpillMemory memory, long end, RecordBatchReader reader, IRandomSource random)
    {
        (_file, _reader, End) = (file, reader, end);
        if (!file.HasRoomForKeys(memory.Bins))
        {
            throw file.NoRoom();
        }
        _bins = [.. Enumerable.Range(0, memory.Bins).Select(bin => new ChainWriter(file, memory.Block(bin)))];
        _staged = memory.After(memory.Bins);
        _batchOffsetsMax = ReplacedOffsets.BatchOffsetsMax(memory);
        random.Fill(MemoryMarshal.AsBytes(new Span<ulong>(ref _seed)));
    }

    /// <summary>The bins get all records below this offset. It moves back if the file gets full.</summary>
    public long End { get; private set; }

    /// <summary>A <see cref="BatchStep"/> that stages keys. <see cref="DistributeAsync"/> must follow each call.</summary>
    /// <exception cref="RecordFormatException">A batch cannot be read.</exception>
    /// <exception cref="SpillException">The offsets of a batch do not suit <see cref="ReplacedOffsets"/>.</exception>
    public long Stage(ref ReadOnlyMemory<byte> batches, AbortedBatches aborted)
    {
        long bytes = 0;
        int position = 0;
        RecordBatchWalker walker = new(batches.Span);
        while (bytes < ReadPace.StepBytes && walker.MoveNext())
        {
            RecordBatchView batch = walker.Current;
            bool isNew = Math.Max(_next, batch.BaseOffset) < Math.Min(End, batch.NextOffset) && batch.RecordCount > 0;
            if (isNew && batch.NextOffset - batch.BaseOffset > _batchOffsetsMax)
            {
                throw new SpillException($"The batch at offset {batch.BaseOffset} spans too many offsets. Raise Compaction:KeyMapBytesMax.");
            }
            if (!isNew || batch.IsControl || aborted.Contains(batch))
            {
                bytes += batch.Bytes.Length;
            }
            else if (!TryStage(batch, ref bytes))
            {
                break;
            }
            position = walker.NextPosition;
        }
        _reader.Clear();
        batches = batches[position..];
        return bytes;
    }

    /// <summary>Moves the staged entries to their bins.</summary>
    public async ValueTask DistributeAsync(CancellationToken ct)
    {
        while (DistributeUntilFull() is { } full)
        {
            if (!_file.HasRoomForKeys(blocks: 1))
            {
                End = new SpilledKey(_staged.Span[_distributedBytes..]).Offset;
                break;
            }
            await full.FlushAsync(ct);
        }
        (_stagedBytes, _distributedBytes) = (0, 0);
    }

    /// <summary>Writes the rest of each bin. The memory is free afterwards.</summary>
    public async Task<List<Chain>> FinishAsync(CancellationToken ct)
    {
        List<Chain> chains = [];
        foreach (ChainWriter bin in _bins)
        {
            chains.Add(await bin.FinishAsync(ct));
        }
        return chains;
    }

    // Returns false if the memory is full before the end of the batch.
    private bool TryStage(in RecordBatchView batch, ref long bytes)
    {
        Span<byte> staged = _staged.Span;
        RecordReader records = _reader.Open(batch.Bytes);
        bytes += RecordBatchLayout.Records + records.PayloadBytes;
        for (long lowest = batch.BaseOffset; records.MoveNext(); lowest = records.Current.Offset + 1)
        {
            // A mirror stores batches without reading their records. A wrong offset would remove the record that really has it.
            ref readonly Record record = ref records.Current;
            if (record.Offset < lowest || record.Offset >= batch.NextOffset)
            {
                throw new SpillException($"The records of the batch at offset {batch.BaseOffset} have wrong offsets.");
            }
            if (record.Offset < _next || record.IsKeyNull)
            {
                continue;
            }
            if (staged.Length - _stagedBytes < SpilledKey.BytesMax)
            {
                return false;
            }
            _stagedBytes += SpilledKey.Write(staged[_stagedBytes..], record.Offset, record.Key.Span);
            _next = record.Offset + 1;
        }
        return true;
    }

    // Returns the bin whose block has no room for the next entry. Null if no entry is left.
    private ChainWriter? DistributeUntilFull()
    {
        ReadOnlySpan<byte> staged = _staged.Span;
        while (_distributedBytes < _stagedBytes)
        {
            SpilledKey entry = new(staged[_distributedBytes..]);
            ChainWriter bin = _bins[Math.BigMul(Hash(entry.Id), (ulong)_bins.Length, out _)];
            if (!bin.TryAdd(entry.Bytes))
            {
                return bin;
            }
            _distributedBytes += entry.Bytes.Length;
        }
        return null;
    }

    // The seed keeps clients from choosing the keys of one bin. The key map's hash would differ between two runs of a simulation.
    private ulong Hash(ReadOnlySpan<byte> id)
    {
        ulong hash = _seed;
        for (; id.Length >= sizeof(ulong); id = id[sizeof(ulong)..])
        {
            hash = StableHash.Mix(hash ^ MemoryMarshal.Read<ulong>(id));
        }
        ulong rest = 0;
        foreach (byte part in id)
        {
            rest = (rest << 8) | part;
        }
        return StableHash.Mix(hash ^ rest);
    }
}
