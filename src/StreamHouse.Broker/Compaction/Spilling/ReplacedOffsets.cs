using System.Runtime.InteropServices;
using StreamHouse.Records;

namespace StreamHouse.Broker.Compaction.Spilling;

/// <summary>
/// Joins the replaced offsets of all bins while a pass copies the log. A window of offsets is in memory, with one bit for each. The chains are in
/// ascending order, so each is read once while the window moves forward. Not thread-safe.
/// </summary>
internal sealed class ReplacedOffsets(SpillFile file, SpillMemory memory, List<Chain> chains, long end) : IReplacedRecords
{
    private const int OffsetsPerByte = 8;

    private readonly ChainReader[] _readers = [.. chains.Select((chain, bin) => new ChainReader(file, chain, memory.Block(bin)))];
    private readonly Memory<byte> _bits = memory.After(memory.Bins);

    // A small window stays in the processor's cache. It grows for a batch that spans more.
    private readonly int _windowOffsets = memory.Bytes / 64;

    // Both ends of the window are multiples of eight.
    private long _from;
    private long _to;
    private (long From, long To)? _missed;

    public long End => end;

    /// <summary>The most offsets that one batch may span.</summary>
    public static long BatchOffsetsMax(SpillMemory memory) => (memory.After(memory.Bins).Length - 2L) * OffsetsPerByte;

    public bool TryPrepare(in RecordBatchView batch)
    {
        bool isReady = batch.BaseOffset >= end || (batch.BaseOffset >= _from && batch.NextOffset <= _to);
        _missed = isReady ? null : (batch.BaseOffset, batch.NextOffset);
        return isReady;
    }

    public async ValueTask LoadAsync(CancellationToken ct)
    {
        if (_missed is not (long from, long to))
        {
            return;
        }
        _missed = null;
        MoveWindow(RoundDown(from), RoundDown(Math.Max(to, from + _windowOffsets) + OffsetsPerByte - 1));
        foreach (ChainReader reader in _readers)
        {
            while (!TryFillWindow(reader) && await reader.ReadAsync(ct))
            {
            }
        }
    }

    public void Prefetch(RecordReader records)
    {
    }

    public bool Contains(in Record record)
    {
        int bit = (int)(record.Offset - _from);
        return record.Offset >= _from && record.Offset < _to && (_bits.Span[bit / OffsetsPerByte] & (1 << (bit % OffsetsPerByte))) != 0;
    }

    private static long RoundDown(long offset) => offset - (offset % OffsetsPerByte);

    private static int BytesOf(long offsets) => (int)(offsets / OffsetsPerByte);

    private void MoveWindow(long from, long to)
    {
        Span<byte> bits = _bits.Span;
        int kept = 0;
        if (from < _from)
        {
            // The pass repeats some slices after a conflict.
            Array.ForEach(_readers, static reader => reader.Rewind());
        }
        else if (from < _to)
        {
            // The readers have passed the offsets that both windows share.
            kept = BytesOf(_to - from);
            bits.Slice(BytesOf(from - _from), kept).CopyTo(bits);
        }
        bits[kept..BytesOf(to - from)].Clear();
        (_from, _to) = (from, to);
    }

    // Returns false if the reader's block ends before the window does.
    private bool TryFillWindow(ChainReader reader)
    {
        Span<byte> bits = _bits.Span;
        ReadOnlySpan<long> offsets = MemoryMarshal.Cast<byte, long>(reader.Entries.Span);
        int count = 0;
        for (; count < offsets.Length && offsets[count] < _to; count++)
        {
            if (offsets[count] >= _from)
            {
                int bit = (int)(offsets[count] - _from);
                bits[bit / OffsetsPerByte] |= (byte)(1 << (bit % OffsetsPerByte));
            }
        }
        reader.Skip(count * sizeof(long));
        return count < offsets.Length;
    }
}
