using StreamHouse.Broker.Durabilities;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Broker.Reading;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Threads;

namespace StreamHouse.Broker.Partitions;

/// <summary>
/// The only writer of a led partition. It assigns offsets, passes batches to the node log or the uploader, and shows them to readers once they are
/// durable. Every step is short, synchronous and under one lock. This file has appends; reading and tiering have files of their own.
/// </summary>
internal sealed partial class PartitionWriter : IReadablePartition
{
    private readonly PartitionServices _services;
    private readonly Lock _lock = new();
    private readonly PartitionLog _log;
    private readonly AppendQueue _queue;
    private readonly PartitionProducers _producers;
    private readonly SealedProducers _sealedProducers;
    private readonly BypassedBatches _bypassed;
    private readonly AppendSequencer _sequencer;
    private readonly OffsetWaiters _tieredWaiters = new();
    private TopicConfig _config;
    private AppendResult? _closed;
    private bool _watched;
    private volatile bool _isBeingDeleted;

    /// <param name="topic">The topic.</param>
    /// <param name="lease">The lease held on the partition.</param>
    /// <param name="recovered">Batches recovered from the node log, in offset order. The writer takes over one reference to each.</param>
    /// <param name="refused">The partition's refused batches. They outlive its writers.</param>
    /// <param name="services">What partitions share.</param>
    /// <param name="durability">The rules with this writer's Raft log. Null for the other durabilities.</param>
    public PartitionWriter(
        TopicDescription topic, Lease lease, IReadOnlyList<RecoveredBatch> recovered, RefusedSequences refused, PartitionServices services,
        DurabilityRules? durability = null)
    {
        Refused = refused;
        _services = services;
        Partition = lease.Partition;
        Topic = topic.Name;
        IsHidden = topic.IsHidden;
        Durability = durability ?? DurabilityRules.Of(topic.Durability);
        Epoch = lease.Epoch;
        Holder = lease.Holder ?? Guid.Empty;
        Group = lease.GroupId;
        _config = topic.Config;
        _queue = new AppendQueue(this, services.Memory, services.AppendTimeouts, services.Clock);
        _log = new PartitionLog(lease, services.Memory, _lock, services.Latch);
        lock (_lock)
        {
            foreach (RecoveredBatch batch in recovered)
            {
                RecordBatchView view = new(batch.Batch.Span);
                _log.Add(new TailBatch(batch.BaseOffset, batch.Count, batch.Epoch, view.MaxTimestamp, batch.Batch)
                {
                    UncompressedBytes = view.Codec == CompressionCodec.None ? batch.Batch.Length : 0,
                    AddedAt = services.Clock.GetTimestamp(),
                });
            }
            _log.Show(_log.End, 0);
        }
        _producers = new PartitionProducers(services.Memory.Options.ProducersPerPartitionMax, loaded: lease.EndOffset == 0);
        _sealedProducers = new SealedProducers(services.Memory.Options);
        if (_producers.Loaded)
        {
            _producers.Replay(_log.Tail, NowMs);
        }
        Gate = new PartitionGate(this, _lock, _log, lease);
        Merges = new PartitionMerges(this, _lock, _log, _queue);
        Splits = new PartitionSplits(this, _lock, _log, services.Clock, services.Latch);
        _bypassed = new BypassedBatches(this, _lock, _log, _producers, services);
        _sequencer = new AppendSequencer(this, _log, _producers, _bypassed, services);
        Splits.Take(lease);
        Splits.Follow(topic.Splits);
    }

    /// <summary>The partition.</summary>
    public TopicPartition Partition { get; }

    /// <summary>The topic's name.</summary>
    public string Topic { get; }

    /// <summary>Topic and partition number, for messages.</summary>
    public string Name => $"{Topic}/{Partition.Partition}";

    /// <summary>When a batch counts as durable.</summary>
    public DurabilityRules Durability { get; }

    /// <summary>The lease epoch.</summary>
    public long Epoch { get; }

    /// <summary>The process incarnation that holds the lease.</summary>
    public Guid Holder { get; }

    /// <summary>The partition's number in the node log.</summary>
    public long Group { get; }

    /// <summary>Refused batches that their producers have not sent again.</summary>
    public RefusedSequences Refused { get; }

    /// <summary>Who may append: producers, the link of a mirror, or nobody.</summary>
    public PartitionGate Gate { get; }

    /// <summary>The merges of an active-active partition.</summary>
    public PartitionMerges Merges { get; }

    /// <summary>The partition's part in the splits of its topic.</summary>
    public PartitionSplits Splits { get; }

    /// <summary>What all partitions of the process share.</summary>
    public PartitionServices Services => _services;

    /// <summary>Called with the number of bytes that have become ready for upload. Must be short.</summary>
    public required Action<PartitionWriter, int> ReadyForUpload { get; init; }

    /// <summary>Called when the writer closes, with true if this process no longer leads the partition. Must be short.</summary>
    public required Action<PartitionWriter, bool> Closed { get; init; }

    /// <summary>Whether clients do not know the topic.</summary>
    public bool IsHidden { get; }

    /// <summary>False after <see cref="Close"/>.</summary>
    public bool IsOpen
    {
        get
        {
            lock (_lock)
            {
                return _closed is null;
            }
        }
    }

    /// <summary>The topic's settings.</summary>
    public TopicConfig Config
    {
        get => Volatile.Read(ref _config);
        set => Volatile.Write(ref _config, value);
    }

    /// <summary>Whether producers may append, and their batches are stored as they are.</summary>
    public bool IsPlain => Gate.TakesProducers && Config.Merge == MergeKind.None;

    /// <summary>Whether the topic is deleted, or may be by now. The metadata then refuses commits, but no lease is lost.</summary>
    public bool IsBeingDeleted
    {
        get => _isBeingDeleted;
        set => _isBeingDeleted = value;
    }

    // Only some errors end reads. After the others, a closed partition refuses appends, but its records can still be read.
    private bool IsUnreadable => _closed is { } closed && EndsReads(closed.Error);

    // Why reads and appends are refused now, or null. No other process can take the lease of a local topic, because this one has its newest records.
    // Raft fences the writer of a quorum topic.
    private AppendResult? Refusal => IsUnreadable ? _closed
        : !Durability.CanMove || _services.LeasesAreSure() ? null
        : AppendResult.Refused(BrokerErrorCode.NotLeader,
            "This process has not renewed its session in time, so another one may lead the partition. Refresh the metadata.");

    private long NowMs => _services.Clock.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>See <see cref="IPartitions.Append"/>.</summary>
    public Task<AppendResult> Append(in AppendRequest request)
    {
        long arrivedAt = _services.Clock.GetTimestamp();
        if (_services.Intake.Prepare(request, Config, out AppendRequest prepared, Splits.Moved, Topic) is { } refusal)
        {
            prepared.Trace?.EndWith(Task.FromResult(refusal));
            return refusal.Error is BrokerErrorCode.InvalidRecord or BrokerErrorCode.InvalidTimestamp
                ? RefuseRecords(request, refusal) : Refuse(refusal);
        }

        // If a crash or a failover lost an acknowledged batch, the next leader would commit half a transaction.
        bool isTransactional = new RecordBatchView(prepared.Batch.Span).IsTransactional;
        prepared = prepared with { ArrivedAt = arrivedAt, Acks = isTransactional ? Acks.All : prepared.Acks };
        try
        {
            Task<AppendResult> answer = Config.Merge != MergeKind.None && isTransactional
                ? Refuse(AppendResult.Refused(BrokerErrorCode.InvalidRecord, $"'{Topic}' is active-active, so it takes no transactions."))
                : AppendPrepared(prepared.Transaction is { } claim ? StartCheck(prepared, claim) : prepared);
            prepared.Trace?.EndWith(answer);
            return answer;
        }
        finally
        {
            if (prepared.Batch.Owner != request.Batch.Owner)
            {
                prepared.Batch.Owner.Release(); // the log has its own reference
            }
        }
    }

    private Task<AppendResult> Refuse(in AppendResult refusal)
    {
        _services.Metrics.BatchRefused(refusal.Error);
        return Task.FromResult(refusal);
    }

    private Task<AppendResult> AppendPrepared(in AppendRequest request)
    {
        if (_services.Admission.RefuseSize(Durability, request.Batch.Length) is { } tooLarge)
        {
            return Refuse(tooLarge);
        }
        Task<AppendResult>? answer;
        lock (_lock)
        {
            if (_queue.IsEmpty && TrySequence(request, out answer))
            {
                if (_producers.LoadRequested && _producers.StartLoading())
                {
                    _ = LoadProducersForQueueAsync();
                }
                return answer;
            }
            answer = _queue.TryAdd(request);
            if (answer is null && _queue.LetsPass(request) && TrySequence(request, out Task<AppendResult> passed))
            {
                return passed;
            }
        }
        if (answer is null)
        {
            return RefuseForNow(request, _services.Admission.RefuseWaiting("Too many bytes wait to be written"));
        }
        if (request.Verdict is { IsCompleted: false } verdict)
        {
            _ = SequenceAfterAsync(verdict);
        }
        if (request.Recheck is { Task.IsCompleted: false } recheck)
        {
            _ = RecheckAsync(request.Batch, recheck);
        }
        SequenceWaiting();
        return answer;
    }

    /// <summary>
    /// Appends a batch of a link, or without one asks whether a link may append. It never queues: the link waits and tries again. Call it under the
    /// partition's lock.
    /// </summary>
    /// <exception cref="BrokerException">The batch cannot be stored.</exception>
    public AdmissionOutcome AppendOfLink(BufferSlice? batch)
    {
        if (_closed is not null || _services.Latch.IsBroken)
        {
            return AdmissionOutcome.Refused;
        }
        if (_producers.Damage is { } damage)
        {
            throw new BrokerException(damage.Error, damage.Message!);
        }
        if (Refusal is not null || _held || !Durability.HasInSync(Config.MinInSyncReplicas))
        {
            return AdmissionOutcome.Wait;
        }
        return batch is { } copied ? _sequencer.AppendOfLink(copied) : AdmissionOutcome.Admitted;
    }

    /// <summary>Retries waiting appends after space was freed.</summary>
    public void OnSpaceFreed()
    {
        lock (_lock)
        {
            _queue.SpaceFreed();
        }
        SequenceWaiting();
    }

    /// <summary>
    /// Requests a call of <see cref="OnWaitOver"/> for an append that began to wait at <paramref name="since"/>. Call it under the partition's lock.
    /// </summary>
    public void Watch(long since)
    {
        Invariant.Check(_lock.IsHeldByCurrentThread, "The lock guards the flag.", _services.Latch);
        if (!_watched)
        {
            _watched = true;
            _services.AppendTimeouts.Watch(this, since);
        }
    }

    /// <summary>Completes a batch that the node log or a majority of the replicas has synced.</summary>
    public void OnLogged(PendingAppend append)
    {
        int newBytes;
        lock (_lock)
        {
            if (_closed is null && _bypassed.IsCommitted(append))
            {
                // Its object was faster. The batch must not keep the log's file in use.
                Durability.Release(_services.NodeLog, Group, _log.TieredEnd);
                return;
            }
            if (_closed is not null || !_sequencer.TryComplete(append))
            {
                return;
            }
            newBytes = append.EndOffset > _log.SealedEnd && !append.IsCountedForUpload ? append.Batch.Length : 0;
        }
        // An upload that is requested after the acknowledgement must include the batch.
        ReadyForUpload(this, newBytes);
        append.Acknowledge();
    }

    // Returns false if the batch must wait; otherwise the answer, which may be a refusal. The caller may be the node log's thread or the uploader: a
    // fault in one append must not reach them.
    private bool TrySequence(in AppendRequest request, out Task<AppendResult> answer)
    {
        if ((_closed ?? Refusal) is { } closed)
        {
            Refused.Add(request.Batch.Span, closed);
            answer = Task.FromResult(closed);
            return true;
        }
        if (_services.Latch.IsBroken)
        {
            answer = Task.FromResult(AppendResult.Refused(BrokerErrorCode.ShuttingDown, FailureLatch.BrokenMessage));
            return true;
        }
        if (_held)
        {
            answer = null!;
            return false;
        }
        if (_producers.Damage is { } damage)
        {
            _producers.RequestReload(_log.Tail, _services.Clock);
            answer = RefuseForNow(request, damage);
            return true;
        }
        long end = _log.End;
        try
        {
            return _sequencer.TryAppend(request, out answer);
        }
        catch (Exception e)
        {
            Log.AppendFaulted(_services.Logger, Topic, Partition.Partition, e);
            if (e is BrokenInvariantException)
            {
                _services.Latch.Fail(e);
            }
            string message = $"Unexpected error in the server: {e.Message}";
            if (_log.End != end)
            {
                // The offset is taken. Other bytes must never get it in the same epoch.
                Close(BrokerErrorCode.Internal, message);
            }
            answer = Task.FromResult(AppendResult.Refused(BrokerErrorCode.Internal, message));
            return true;
        }
    }

    /// <summary>Sequences the appends in the queue, as far as they can go on.</summary>
    /// <param name="ready">The merge of a waiting batch, in an active-active partition.</param>
    public void SequenceWaiting(LocalMerge? ready = null)
    {
        bool load;
        IKeyMerger? merger;
        lock (_lock)
        {
            Merges.BeginRound(ready);

            // Try again after the registration. Otherwise space that was freed between the first attempt and the registration would stay unused.
            bool isStuck = !SequenceQueue();
            if (isStuck && !_producers.LoadRequested && !_held && !Merges.IsWanted)
            {
                _queue.AwaitSpace();
                SequenceQueue();
            }
            if (_queue.WaitingSince is { } since)
            {
                Watch(since);
            }
            load = _producers.StartLoading();
            merger = Merges.EndRound();
        }
        if (load)
        {
            _ = LoadProducersForQueueAsync();
        }
        _ = merger?.MergeWaitingAsync();
    }

    // Returns false if an append waits for something other than a check.
    private bool SequenceQueue()
    {
        while (_queue.FindNext() is { } next)
        {
            if (!TrySequence(next.Value.Request, out Task<AppendResult> answer))
            {
                return false;
            }
            if (_closed is not null)
            {
                break; // the append closed the partition, which refused the whole queue
            }
            _queue.Remove(next, answer);
        }
        return true;
    }

    private async Task LoadProducersForQueueAsync()
    {
        await CurrentWork.MayBeLongAsync();
        try
        {
            await EnsureProducersLoadedAsync(CancellationToken.None);
        }
        catch (Exception e)
        {
            if (e is not BrokerException)
            {
                Log.AppendFaulted(_services.Logger, Topic, Partition.Partition, e);
            }
            lock (_lock)
            {
                _producers.LoadFailed();
                _queue.RefuseAll(AppendResult.Refused((e as BrokerException)?.Code ?? BrokerErrorCode.Internal, e.Message));
            }
        }
        SequenceWaiting();
    }
}
