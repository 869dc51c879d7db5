using StreamHouse.Broker.Convergence;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Partitions;

/// <content>The gate of a mirror or a sealed topic, and the appends of links. These never queue: the link waits and tries again.</content>
internal sealed partial class PartitionWriter
{
    private volatile WriteGate _gate;
    private volatile bool _isGateChanging;
    private volatile MergeState? _merges;
    private long _gateTurn;
    private long _tombstoneFence;

    /// <summary>The gate as it was last stored.</summary>
    public WriteGate Gate => _gate;

    /// <summary>Whether the metadata may have another gate already.</summary>
    public bool IsGateChanging => _isGateChanging;

    /// <summary>Whether producers may append.</summary>
    public bool TakesProducers => !_isGateChanging && _gate == WriteGate.Open && !Config.IsSealed;

    /// <summary>Whether producers may append, and their batches are stored as they are.</summary>
    public bool IsPlain => TakesProducers && Config.Merge == MergeKind.None;

    /// <summary>The keys of an active-active partition. Null for other partitions, and until <see cref="BeginMerging"/>.</summary>
    public MergeState? Merges => _merges;

    /// <summary>Tombstones from this offset on must not expire.</summary>
    public long TombstoneFence => Volatile.Read(ref _tombstoneFence);

    /// <summary>Refuses all appends but the markers of open transactions, until <see cref="EndGateChange"/>.</summary>
    public void BeginGateChange()
    {
        lock (_lock)
        {
            _isGateChanging = true;
        }
        SequenceWaiting();
    }

    /// <summary>Returns the next attempt to store the gate. Null while a transaction is open, or a batch is not in objects.</summary>
    public GateChange? PrepareGateChange(long sourceOffset)
    {
        lock (_lock)
        {
            return _log.Transactions.OpenCount > 0 || _log.TieredEnd < _log.End ? null
                : new GateChange(new HeldLease(Partition, Epoch), Holder, ++_gateTurn, _log.End, sourceOffset);
        }
    }

    /// <summary>Applies the stored gate.</summary>
    public void EndGateChange(WriteGate gate)
    {
        lock (_lock)
        {
            if (_gate == WriteGate.Copying)
            {
                _splits?.EndCopying(_log.End);
            }
            (_gate, _isGateChanging) = (gate, false);
        }
    }

    /// <summary>Appends a batch of a mirror's source at its own offsets. The writer retains the buffer if it needs it.</summary>
    /// <returns>Refused if the batch does not begin at the end of the log, or the partition no longer copies.</returns>
    /// <exception cref="BrokerException">The batch cannot be stored. <see cref="BrokerErrorCode.BatchTooLarge"/> is final.</exception>
    public AdmissionOutcome AppendCopied(BufferSlice batch)
    {
        lock (_lock)
        {
            bool isCopying = _gate == WriteGate.Copying && !_isGateChanging;
            return !isCopying || new RecordBatchView(batch.Span).BaseOffset != _log.End ? AdmissionOutcome.Refused
                : CheckLink() ?? _sequencer.AppendOfLink(batch);
        }
    }

    /// <summary>Merges records of another region, and appends the states that have changed.</summary>
    /// <param name="records">The records of one batch. If they are admitted, the reader has moved past those that were merged.</param>
    /// <param name="position">The other region's next offset. It moves with the reader, and earlier records are skipped.</param>
    /// <param name="hasMore">Whether records are left, because one batch does not hold all states.</param>
    /// <exception cref="BrokerException">A record is no merged state, or the result cannot be stored.</exception>
    public AdmissionOutcome AppendMerged(ref RecordReader records, ref long position, out bool hasMore)
    {
        hasMore = true;
        lock (_lock)
        {
            if (CheckLink() is { } obstacle)
            {
                return obstacle;
            }
            RecordReader rest = records;
            long next = position;
            using MergedBatch merged = _merges!.MergeRemote(ref rest, ref next, NowMs, out hasMore);
            if (merged.Count > 0 && _sequencer.AppendOfLink(merged) is not AdmissionOutcome.Admitted and var outcome)
            {
                return outcome;
            }
            _merges.Commit(merged, _log.End);
            records = rest;
            position = next;
            return AdmissionOutcome.Admitted;
        }
    }

    /// <summary>Sequences the appends that have waited for the state of the keys.</summary>
    public void BeginMerging(MergeState loaded)
    {
        lock (_lock)
        {
            _merges = loaded;
        }
        SequenceWaiting();
    }

    /// <summary>Lets the tombstones below an offset expire, and forgets their keys.</summary>
    public void MoveTombstoneFence(long offset)
    {
        lock (_lock)
        {
            Volatile.Write(ref _tombstoneFence, offset);
            _merges?.ForgetTombstones(offset);
        }
    }

    // Null if a link may append now.
    private AdmissionOutcome? CheckLink()
    {
        if (_closed is not null || _services.Latch.IsBroken)
        {
            return AdmissionOutcome.Refused;
        }
        if (_producers.Damage is { } damage)
        {
            throw new BrokerException(damage.Error, damage.Message!);
        }
        return Refusal is not null || _held || !Durability.HasInSync(Config.MinInSyncReplicas) ? AdmissionOutcome.Wait : null;
    }
}
