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
    private long _gateTurn;

    /// <summary>The gate as it was last stored.</summary>
    public WriteGate Gate => _gate;

    /// <summary>Whether the metadata may have another gate already.</summary>
    public bool IsGateChanging => _isGateChanging;

    /// <summary>Whether producers may append.</summary>
    public bool TakesProducers => !_isGateChanging && _gate == WriteGate.Open && !Config.IsSealed;

    /// <summary>Whether producers may append, and their batches are stored as they are.</summary>
    public bool IsPlain => TakesProducers && Config.Merge == MergeKind.None;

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
