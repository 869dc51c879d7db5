using StreamHouse.Broker.Metadata;
using StreamHouse.Records;

namespace StreamHouse.Broker.Compaction;

/// <summary>Collects the keys of the dirty records in memory, as far as they fit. Not thread-safe.</summary>
/// <param name="state">The range to compact.</param>
/// <param name="memory">Holds the keys.</param>
/// <param name="reader">Opens the batches for <see cref="Map"/>.</param>
internal sealed class DirtyKeys(CompactionState state, Memory<byte> memory, RecordBatchReader reader) : IReplacedRecords
{
    private readonly KeyMap _keys = new(memory, state.CleanableEnd - state.CompactedOffset);

    /// <summary>It moves back if the key map gets full.</summary>
    public long End { get; private set; } = state.CleanableEnd;

    /// <summary>The number of keys.</summary>
    public int Count => _keys.Count;

    /// <summary>A <see cref="BatchStep"/> that adds keys to the map.</summary>
    /// <exception cref="RecordFormatException">A batch cannot be read.</exception>
    public long Map(ref ReadOnlyMemory<byte> batches, AbortedBatches aborted)
    {
        long bytes = 0;
        RecordBatchWalker walker = new(batches.Span);
        while (bytes < ReadPace.StepBytes && walker.MoveNext())
        {
            RecordBatchView batch = walker.Current;
            bool isDirty = batch.NextOffset > state.CompactedOffset && batch.BaseOffset < End && !batch.IsControl;
            bytes += isDirty && !aborted.Contains(batch) ? MapRecords(batch) : batch.Bytes.Length;
        }
        reader.Clear();
        batches = batches[walker.NextPosition..];
        return bytes;
    }

    public bool TryPrepare(in RecordBatchView batch) => true;

    public ValueTask LoadAsync(CancellationToken ct) => ValueTask.CompletedTask;

    public void Prefetch(RecordReader records) => _keys.Prefetch(records);

    public bool Contains(in Record record) => _keys.Find(record.Key.Span) > record.Offset;

    private int MapRecords(in RecordBatchView batch)
    {
        RecordReader records = reader.Open(batch.Bytes);
        for (int i = 0; MoveNext(ref records, i); i++)
        {
            ref readonly Record record = ref records.Current;
            if (record.Offset >= state.CompactedOffset && !record.IsKeyNull && !_keys.TryPut(record.Key.Span, record.Offset))
            {
                End = record.Offset;
                break;
            }
        }
        return RecordBatchLayout.Records + records.PayloadBytes;
    }

    private bool MoveNext(ref RecordReader records, int index)
    {
        if (index % KeyMap.PrefetchedRecords == 0)
        {
            _keys.Prefetch(records);
        }
        return records.MoveNext();
    }
}
