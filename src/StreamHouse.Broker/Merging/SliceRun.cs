using StreamHouse.Broker.Lifecycle;
using StreamHouse.Broker.Producers;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Merging;

/// <summary>Consecutive slices of one partition that become one slice.</summary>
internal sealed class SliceRun(MergedPartition partition)
{
    // Retention removes whole slices. So a run covers at most a tenth of what the topic retains, and of max.compaction.lag.ms.
    private const int RetentionShares = 10;

    private readonly Lock _lock = new();
    private readonly List<SegmentRow> _rows = [];
    private readonly Dictionary<long, ProducerEntry> _producers = [];
    private readonly HashSet<long> _unreadable = [];
    private long _bytesFromTail;

    public MergedPartition Partition => partition;

    public IReadOnlyList<SegmentRow> Rows => _rows;

    /// <summary>Length of all slices together.</summary>
    public int Bytes { get; private set; }

    /// <summary>Whether the merged slice is too large for a further merge.</summary>
    public bool IsLarge { get; set; }

    /// <summary>Length of the slices that were read from the partition's tail.</summary>
    public long BytesFromTail => Interlocked.Read(ref _bytesFromTail);

    /// <summary>The memory for the batches of all slices.</summary>
    public BufferSlice Batches { get; set; }

    /// <summary>Whether one of the added snapshots was complete.</summary>
    public bool HasAllProducers { get; private set; }

    /// <summary>End offset of the last slice that is missing or damaged. 0 if there is none.</summary>
    public long DamagedUntil { get; private set; }

    /// <summary>False once the read of a slice has failed.</summary>
    public bool IsReadable => _unreadable.Count == 0;

    /// <summary>The slices whose reads have not failed.</summary>
    public IEnumerable<SegmentRow> ReadableRows => _rows.Where(r => !_unreadable.Contains(r.BaseOffset));

    /// <summary>The compression of all slices together. Null if it is unknown for one of them.</summary>
    public SliceCompression? Compression => _rows.Select(r => r.Compression).Aggregate((sum, next) => (sum, next) is ({ } a, { } b)
        ? new SliceCompression(a.CodecBits | b.CodecBits, a.UncompressedLength + b.UncompressedLength)
        : null);

    /// <summary>The producer state of the merged slice: the newest entry of each producer in the added snapshots.</summary>
    public ProducerSnapshot Producers => new([.. _producers.Values.OrderBy(LastOffset)], isPartial: !HasAllProducers);

    /// <summary>Makes a run of the given slices, in offset order.</summary>
    public static SliceRun Of(MergedPartition partition, IEnumerable<SegmentRow> rows)
    {
        SliceRun run = new(partition);
        run._rows.AddRange(rows);
        run.Bytes = (int)Math.Min(run._rows.Sum(r => r.Length), int.MaxValue);
        return run;
    }

    /// <summary>Cuts slices, in offset order, into runs. A run ends once it has <paramref name="fullBytes"/>.</summary>
    public static List<SliceRun> Cut(MergedPartition partition, IEnumerable<SegmentRow> rows, int fullBytes)
    {
        List<SliceRun> runs = [];
        foreach (SegmentRow row in rows)
        {
            if (runs.Count == 0 || runs[^1].Bytes >= fullBytes || !runs[^1].CanTake(row))
            {
                runs.Add(new SliceRun(partition));
            }
            runs[^1]._rows.Add(row);
            runs[^1].Bytes += (int)row.Length;
        }
        return runs;
    }

    /// <summary>Adds the snapshot of one slice. The newest entry of each producer counts, so the order does not matter. Thread-safe.</summary>
    public void AddProducers(ProducerSnapshot snapshot)
    {
        lock (_lock)
        {
            HasAllProducers |= !snapshot.IsPartial;
            foreach (ProducerEntry entry in snapshot.Producers)
            {
                if (!_producers.TryAdd(entry.ProducerId, entry) && LastOffset(entry) > LastOffset(_producers[entry.ProducerId]))
                {
                    _producers[entry.ProducerId] = entry;
                }
            }
        }
    }

    /// <summary>Copies a slice from the partition's tail, if that still has it. Thread-safe.</summary>
    public bool TryReadTail(SegmentRow row, Span<byte> destination)
    {
        bool isRead = partition.Writer.TryCopyTiered(row.BaseOffset, row.EndOffset, destination);
        Interlocked.Add(ref _bytesFromTail, isRead ? row.Length : 0);
        return isRead;
    }

    /// <summary>Notes that a slice cannot be read. Thread-safe.</summary>
    public void NoteUnreadable(SegmentRow row, bool isDamaged)
    {
        lock (_lock)
        {
            _unreadable.Add(row.BaseOffset);
            DamagedUntil = Math.Max(DamagedUntil, isDamaged ? row.EndOffset : 0);
        }
    }

    private static long LastOffset(ProducerEntry entry) =>
        Math.Max(entry.Batches.Count == 0 ? -1 : entry.Batches[^1].BaseOffset, entry.Marker?.Offset ?? -1);

    // Slices without timestamps expire by their commit time. Merged with old timestamps, they would expire too early.
    private bool CanTake(SegmentRow row)
    {
        long ageMax = partition.AgeMax;
        TopicConfig config = partition.Writer.Config;
        long bytesMax = RetentionPolicy.BytesMax(config);
        SegmentRow first = _rows[0];
        double span = (row.CommittedAt - first.CommittedAt).TotalMilliseconds;
        return row.BaseOffset == _rows[^1].EndOffset
            && row.EndOffset - first.BaseOffset <= uint.MaxValue
            && (row.MaxTimestamp < 0) == (first.MaxTimestamp < 0)
            && (ageMax < 0 || span * RetentionShares <= ageMax)
            && (!config.CleanupPolicy.HasFlag(CleanupPolicy.Compact) || span * RetentionShares <= config.MaxCompactionLagMs)
            && (bytesMax < 0 || (Bytes + row.Length) * RetentionShares <= bytesMax);
    }
}
