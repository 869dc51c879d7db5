using StreamHouse.Broker.Async;
using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Broker.Quorum.Replication;

/// <summary>This server's replica of one partition. It applies Raft's entries to the tail, and tells the writer's log. Thread-safe.</summary>
internal sealed class LocalReplica(ReplicaLabel label, TimeProvider clock, FailureLatch latch) : IReplicaMachine
{
    private readonly Lock _lock = new();
    private readonly ReplicaTail _tail = new(latch);
    private volatile WriterLog? _log;
    private long _term;
    private long _leadsTerm;
    private volatile bool _isStopped;

    public ReplicaLabel Label => label;

    public IReplica Raft { get; set; } = null!;

    /// <summary>Called with the size of each batch that it takes from another leader. Must be short.</summary>
    public Action<int>? Followed { get; init; }

    /// <summary>Wakes the replica's <see cref="ReplicaDriver"/>.</summary>
    public AsyncSignal Changed { get; } = new(clock);

    /// <summary>The term in which this replica leads. 0 if it does not.</summary>
    public long LeadsTerm => _isStopped ? 0 : Volatile.Read(ref _leadsTerm);

    public bool IsStopped => _isStopped;

    public (long Epoch, long Start, long End) Marks
    {
        get
        {
            lock (_lock)
            {
                return (_tail.Epoch, _tail.Start, _tail.End);
            }
        }
    }

    /// <inheritdoc cref="ReplicaTail.EndAt"/>
    public long? EndAt(long index)
    {
        lock (_lock)
        {
            return _tail.EndAt(index);
        }
    }

    /// <summary>Connects the log of a new writer, and returns the batches that the writer begins with. Null if its epoch or term is over.</summary>
    /// <remarks>The caller must release the batches.</remarks>
    public List<TailEntry>? TryAttach(WriterLog log)
    {
        lock (_lock)
        {
            _log = log;
            List<TailEntry>? batches = _tail.Epoch == log.Epoch && LeadsTerm == log.Term ? _tail.From(_tail.Start) : null;
            batches?.ForEach(static batch => batch.Retain());
            return batches;
        }
    }

    /// <summary>Builds the tail from the whole log. The last entries may have been acknowledged, although this replica has not applied them.</summary>
    public async Task<ReplicaTail?> ReplayAsync()
    {
        ReplicaTail whole = new(latch);
        return await Raft.ReplayAsync(whole) ? whole : null;
    }

    /// <summary>Ends the driver and the writer.</summary>
    public void Stop()
    {
        lock (_lock)
        {
            _isStopped = true;
            _tail.Close();
        }
        Changed.Set();
    }

    public void Apply(long index, ReadOnlyMemory<byte> entry)
    {
        var decoded = TailEntry.Decode(entry);
        bool isApplied;
        lock (_lock)
        {
            isApplied = _tail.TryApply(index, decoded);
        }

        // A successor's batch can be applied before this replica hears that it no longer leads. It must acknowledge nothing here.
        if (decoded.Kind == TailEntryKind.Batch && _log is { } log && decoded.Epoch == log.Epoch)
        {
            Invariant.Check(!isApplied || log.IsNext(decoded.Offset), "An applied batch completes its own append.", latch);
            log.OnOutcome(isApplied);
        }
        else if (decoded.Kind == TailEntryKind.Open)
        {
            Changed.Set();
        }
        else if (decoded.Kind == TailEntryKind.Batch && isApplied)
        {
            Followed?.Invoke(decoded.Batch.Length);
        }
    }

    public void Restore(ReadOnlyMemory<byte> snapshot)
    {
        lock (_lock)
        {
            _tail.Restore(snapshot);
        }

        // The snapshot may contain pending batches, so later entries would complete the wrong ones.
        _log?.OnDeposed();
        Changed.Set();
    }

    public bool TryTakeSnapshot(out long index, out ReadOnlyMemory<byte> snapshot)
    {
        lock (_lock)
        {
            return _tail.TryTakeSnapshot(out index, out snapshot);
        }
    }

    public void OnLeadershipChanged(bool leads, long term)
    {
        Invariant.Check(term >= _term && (term > 0 || !leads), "A replica's term never falls, and a leader has one.", latch);
        _term = term;
        long next = leads ? term : 0;
        if (Interlocked.Exchange(ref _leadsTerm, next) != next)
        {
            if (_log is { } log && log.Term != next)
            {
                log.OnDeposed();
            }
            Changed.Set();
        }
    }

    public void OnRefused(ReadOnlyMemory<byte> entry)
    {
        if (TailEntry.Decode(entry) is { Kind: TailEntryKind.Batch } batch && _log is { } log && batch.Epoch == log.Epoch)
        {
            log.OnOutcome(isApplied: false);
        }
    }
}
