using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;

namespace StreamHouse.Broker.Producers;

/// <summary>The result of a sequence check.</summary>
internal enum SequenceCheck
{
    /// <summary>The next batch of the producer, or the first one of a new epoch.</summary>
    Next,

    /// <summary>The first batch of an unknown producer. It may have any sequence, because earlier batches may have expired.</summary>
    Unknown,

    /// <summary>The batch was appended before. Answer with the original offset.</summary>
    Duplicate,

    /// <summary>The batch leaves a gap, or repeats a batch too old to be recognized.</summary>
    OutOfOrder,

    /// <summary>The batch has an older epoch than the producer's newest.</summary>
    OldEpoch,
}

/// <summary>The identity that an idempotent producer gives to a batch.</summary>
/// <param name="ProducerId">The producer's id, at least 0.</param>
/// <param name="Epoch">The producer's epoch.</param>
/// <param name="FirstSequence">Sequence of the first record.</param>
/// <param name="LastSequence">Sequence of the last record.</param>
internal readonly record struct ProducerStamp(long ProducerId, short Epoch, int FirstSequence, int LastSequence)
{
    /// <summary>For a marker, which has no sequences: its <see cref="TransactionMarker.Number"/>. Otherwise null.</summary>
    public int? MarkerNumber { get; init; }

    /// <summary>Reads the stamp from a batch. The header is enough, unless the batch is a marker.</summary>
    /// <returns>False if the producer is not idempotent.</returns>
    public static bool TryRead(in RecordBatchView batch, out ProducerStamp stamp)
    {
        stamp = new ProducerStamp(batch.ProducerId, batch.ProducerEpoch, batch.BaseSequence, batch.LastSequence)
        {
            MarkerNumber = batch.IsControl ? ControlRecord.Read(batch).CoordinatorEpoch : null,
        };
        return batch.HasProducerId && !(batch.IsControl && batch.ProducerId == ProducerIds.OfCopiedMarkers);
    }
}

/// <summary>
/// A partition's idempotent producers, each with its epoch and its last five batches. These distinguish a retry from new records. Not safe for
/// concurrent use.
/// </summary>
internal sealed class ProducerTable(int producersMax)
{
    /// <summary>Number of batches remembered per producer. Kafka clients have at most as many in flight.</summary>
    public const int BatchesRemembered = ProducerSnapshot.BatchesMax;

    // A dictionary keeps the memory of removed entries. It is freed when less than a quarter is in use, unless it is small anyway.
    private const int SparseShare = 4;
    private const int SmallCount = 16;

    // Up to this many producers are found by a walk. Each partition has three tables, and most have few producers.
    private const int UnindexedMax = 2;

    private readonly LinkedList<ProducerHistory> _longestInactiveFirst = [];
    private Dictionary<long, LinkedListNode<ProducerHistory>>? _producers;

    /// <summary>Number of remembered producers.</summary>
    public int Count => _longestInactiveFirst.Count;

    /// <summary>Whether a producer is remembered.</summary>
    public bool Contains(long producerId) => Find(producerId) is not null;

    /// <summary>Compares a batch with the producer's earlier ones.</summary>
    /// <param name="stamp">The batch's stamp.</param>
    /// <param name="originalOffset">For a duplicate, the base offset of the original batch; otherwise -1.</param>
    public SequenceCheck Check(in ProducerStamp stamp, out long originalOffset)
    {
        originalOffset = -1;
        if (Find(stamp.ProducerId) is not { } node)
        {
            return SequenceCheck.Unknown;
        }
        ProducerHistory producer = node.Value;
        if (stamp.MarkerNumber is { } number)
        {
            // Accept a marker with any epoch. Otherwise its transaction would stay open.
            originalOffset = number <= producer.Marker?.Number ? producer.Marker.Value.Offset : -1;
            return originalOffset < 0 ? SequenceCheck.Next : SequenceCheck.Duplicate;
        }
        if (stamp.Epoch != producer.Epoch)
        {
            return stamp.Epoch < producer.Epoch ? SequenceCheck.OldEpoch
                : stamp.FirstSequence == 0 ? SequenceCheck.Next : SequenceCheck.OutOfOrder;
        }
        foreach (ref readonly ProducedBatch batch in producer.Batches)
        {
            if (batch.FirstSequence == stamp.FirstSequence && batch.LastSequence == stamp.LastSequence)
            {
                originalOffset = batch.BaseOffset;
                return SequenceCheck.Duplicate;
            }
        }
        int expected = producer.LastSequence == int.MaxValue ? 0 : producer.LastSequence + 1;
        return stamp.FirstSequence == expected ? SequenceCheck.Next : SequenceCheck.OutOfOrder;
    }

    /// <summary>Whether the marker of a producer's transaction is in the log.</summary>
    public bool HasEnded(long producerId, int number) => number <= Find(producerId)?.Value.Marker?.Number;

    /// <summary>Adds a batch that <see cref="Check"/> accepted, or that was found in the log.</summary>
    /// <param name="stamp">The batch's stamp.</param>
    /// <param name="baseOffset">The batch's first offset.</param>
    /// <param name="nowMs">The time of the append in ms since 1970. Expiry counts from it.</param>
    public void Note(in ProducerStamp stamp, long baseOffset, long nowMs)
    {
        if (Find(stamp.ProducerId) is not { } node)
        {
            if (Count >= producersMax)
            {
                ForgetLongestInactive();
            }
            node = Add(new ProducerHistory(stamp.ProducerId, stamp.Epoch));
        }
        else
        {
            _longestInactiveFirst.Remove(node);
            _longestInactiveFirst.AddLast(node);
            if (stamp.MarkerNumber is null ? stamp.Epoch != node.Value.Epoch : stamp.Epoch > node.Value.Epoch)
            {
                node.Value = new ProducerHistory(stamp.ProducerId, stamp.Epoch) { Marker = node.Value.Marker };
            }
        }
        if (stamp.MarkerNumber is { } number)
        {
            node.Value.Marker = new WrittenMarker(number, baseOffset, nowMs);
        }
        else
        {
            node.Value.Add(new ProducedBatch(stamp.FirstSequence, stamp.LastSequence, baseOffset, nowMs));
        }
    }

    /// <summary>Creates an independent copy.</summary>
    public ProducerTable Copy()
    {
        ProducerTable copy = new(producersMax);
        foreach (ProducerHistory producer in _longestInactiveFirst)
        {
            copy.Add(producer.Copy());
        }
        return copy;
    }

    /// <summary>
    /// Adds the producers of a snapshot. The table must be empty or, for a partial snapshot, contain the state of the slices before it. Known batches
    /// are skipped, because partial snapshots overlap.
    /// </summary>
    public void Load(ProducerSnapshot snapshot)
    {
        foreach (ProducerEntry entry in snapshot.Producers.OrderBy(p => Math.Max(p.Batches is [.., var last] ? last.BaseOffset : -1, p.Marker?.Offset ?? -1)))
        {
            long known = Find(entry.ProducerId)?.Value.LastOffset ?? -1;
            foreach (ProducedBatch batch in entry.Batches)
            {
                if (batch.BaseOffset > known)
                {
                    Note(new ProducerStamp(entry.ProducerId, entry.Epoch, batch.FirstSequence, batch.LastSequence),
                        batch.BaseOffset, batch.TimestampMs);
                }
            }
            if (entry.Marker is { } marker && marker.Offset > known)
            {
                Note(new ProducerStamp(entry.ProducerId, entry.Epoch, -1, -1) { MarkerNumber = marker.Number }, marker.Offset, marker.TimestampMs);
            }
        }
    }

    /// <summary>Creates a snapshot. Producers that have been idle since <paramref name="expiredBeforeMs"/> are left out and forgotten.</summary>
    /// <param name="expiredBeforeMs">In ms since 1970.</param>
    /// <param name="isPartial">Whether the table lacks the state of the slices before it, because that could not be read.</param>
    public ProducerSnapshot Snapshot(long expiredBeforeMs, bool isPartial = false)
    {
        List<ProducerEntry> entries = new(Count);
        LinkedListNode<ProducerHistory>? next = _longestInactiveFirst.First;
        while (next is { } node)
        {
            next = node.Next;
            if (node.Value.LastActiveMs < expiredBeforeMs)
            {
                Forget(node);
            }
            else
            {
                entries.Add(node.Value.ToEntry());
            }
        }
        return new ProducerSnapshot(entries, isPartial);
    }

    /// <summary>Forgets the producers that have been idle since <paramref name="expiredBeforeMs"/>, in ms since 1970.</summary>
    public void ForgetIdle(long expiredBeforeMs)
    {
        while (_longestInactiveFirst.First is { } node && node.Value.LastActiveMs < expiredBeforeMs)
        {
            Forget(node);
        }
        FreeUnused();
    }

    /// <summary>Forgets the producers that have been idle longest, until <paramref name="count"/> are left.</summary>
    public void KeepNewest(int count)
    {
        while (Count > count)
        {
            ForgetLongestInactive();
        }
        FreeUnused();
    }

    /// <summary>Whether at least <paramref name="count"/> producers have a batch at or above an offset.</summary>
    public bool HasChangedSince(long offset, int count)
    {
        LinkedListNode<ProducerHistory>? node = _longestInactiveFirst.Last;
        for (; count > 0 && node?.Value.LastOffset >= offset; node = node.Previous)
        {
            count--;
        }
        return count <= 0;
    }

    /// <summary>Creates a partial snapshot of the producers with a batch at or above an offset.</summary>
    public ProducerSnapshot SnapshotSince(long offset)
    {
        List<ProducerEntry> entries = [];
        for (LinkedListNode<ProducerHistory>? node = _longestInactiveFirst.Last; node?.Value.LastOffset >= offset; node = node.Previous)
        {
            entries.Add(node.Value.ToEntry());
        }
        entries.Reverse();
        return new ProducerSnapshot(entries, isPartial: true);
    }

    /// <summary>Whether two small tables have the same producers in the same order. False for large tables, which take long to compare.</summary>
    public bool IsSmallCopyOf(ProducerTable other)
    {
        if (Count != other.Count || Count > UnindexedMax)
        {
            return false;
        }
        (LinkedListNode<ProducerHistory>? own, LinkedListNode<ProducerHistory>? theirs) = (_longestInactiveFirst.First, other._longestInactiveFirst.First);
        while (own is not null && own.Value.IsCopyOf(theirs!.Value))
        {
            (own, theirs) = (own.Next, theirs.Next);
        }
        return own is null;
    }

    private LinkedListNode<ProducerHistory>? Find(long producerId)
    {
        if (_producers is not null)
        {
            return _producers.TryGetValue(producerId, out LinkedListNode<ProducerHistory>? found) ? found : null;
        }
        LinkedListNode<ProducerHistory>? node = _longestInactiveFirst.Last;
        while (node is not null && node.Value.Id != producerId)
        {
            node = node.Previous;
        }
        return node;
    }

    private LinkedListNode<ProducerHistory> Add(ProducerHistory producer)
    {
        if (_producers is null && Count >= UnindexedMax)
        {
            _producers = [];
            for (LinkedListNode<ProducerHistory>? known = _longestInactiveFirst.First; known is not null; known = known.Next)
            {
                _producers.Add(known.Value.Id, known);
            }
        }
        LinkedListNode<ProducerHistory> node = _longestInactiveFirst.AddLast(producer);
        _producers?.Add(producer.Id, node);
        return node;
    }

    private void FreeUnused()
    {
        if (Count <= UnindexedMax)
        {
            _producers = null;
        }
        else if (_producers?.Capacity > SparseShare * Math.Max(Count, SmallCount))
        {
            _producers.TrimExcess();
        }
    }

    private void ForgetLongestInactive() => Forget(_longestInactiveFirst.First!);

    private void Forget(LinkedListNode<ProducerHistory> node)
    {
        _producers?.Remove(node.Value.Id);
        _longestInactiveFirst.Remove(node);
    }

    private sealed class ProducerHistory(long id, short epoch)
    {
        // Short-lived producers, of which there may be many, often have one batch.
        private ProducedBatch[] _batches = new ProducedBatch[1];
        private int _count;

        public long Id => id;

        public short Epoch => epoch;

        public ReadOnlySpan<ProducedBatch> Batches => _batches.AsSpan(0, _count);

        public int LastSequence => _count == 0 ? -1 : _batches[_count - 1].LastSequence;

        public WrittenMarker? Marker { get; set; }

        public long LastOffset => Math.Max(_count == 0 ? -1 : _batches[_count - 1].BaseOffset, Marker?.Offset ?? -1);

        public long LastActiveMs => Math.Max(_count == 0 ? long.MinValue : _batches[_count - 1].TimestampMs, Marker?.TimestampMs ?? long.MinValue);

        public void Add(in ProducedBatch batch)
        {
            if (_count == BatchesRemembered)
            {
                _batches.AsSpan(1).CopyTo(_batches);
                _count--;
            }
            else if (_count == _batches.Length)
            {
                Array.Resize(ref _batches, BatchesRemembered);
            }
            _batches[_count++] = batch;
        }

        public ProducerHistory Copy()
        {
            ProducerHistory copy = new(id, epoch) { Marker = Marker };
            copy._batches = [.. _batches];
            copy._count = _count;
            return copy;
        }

        public bool IsCopyOf(ProducerHistory other) => (id, epoch, Marker) == (other.Id, other.Epoch, other.Marker) && Batches.SequenceEqual(other.Batches);

        public ProducerEntry ToEntry() => new(id, epoch, Batches.ToArray()) { Marker = Marker };
    }
}
