using StreamHouse.Broker.Buffers;
using StreamHouse.Broker.Producers;
using StreamHouse.Broker.Reading;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Partitions;

/// <summary>
/// Assigns offsets to a partition's batches and tracks the batches until they are durable. Not safe for concurrent use: the partition's lock guards
/// it.
/// </summary>
internal sealed partial class AppendSequencer(
    PartitionWriter partition, PartitionLog log, PartitionProducers producers, BypassedBatches bypassed, PartitionServices services)
{
    // Limits the memory of traces while uploads fail. Further traces lack the spans of upload and commit.
    private const int UnsealedTracesMax = 256;

    // The memory that a referenced batch takes until its commit, with its share of the slice and the request.
    private const int ReferencedBatchBytes = 2048;

    private readonly Queue<PendingAppend> _inFlight = new();
    private readonly TransactionRules _transactions = new(partition, log.Transactions, producers, services.Memory.Options.ProducersPerPartitionMax);
    private readonly InheritedGaps? _inherited =
        services.Barrier is not null && partition.Epoch > 1 ? new(services.Memory.Options.ProducersPerPartitionMax) : null;
    private Queue<(long Offset, IAppendTrace Trace)>? _unsealedTraces;

    private long NowMs => services.Clock.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Whether all sequenced batches are durable.</summary>
    public bool IsIdle => _inFlight.Count == 0;

    /// <summary>Checks a batch and, if there is space, sequences it and passes it to the node log or the uploader.</summary>
    /// <returns>False if the batch must wait. If true, <paramref name="answer"/> may be a refusal.</returns>
    public bool TryAppend(in AppendRequest request, out Task<AppendResult> answer)
    {
        answer = null!;
        RecordBatchView view = new(request.Batch.Span);
        bool idempotent = ProducerStamp.TryRead(view, out ProducerStamp stamp);
        if (idempotent && !producers.Loaded)
        {
            producers.RequestLoad();
            return false;
        }
        if (request.AwaitsCheck)
        {
            return false;
        }
        if (request.Recheck?.Task.Result is { } unfit)
        {
            answer = unfit.Error.IsRetriable() ? partition.RefuseForNow(request, unfit) : partition.RefuseRecords(request, unfit);
            return true;
        }
        if (!partition.IsPlain && AnswerAtGate(request, view, idempotent ? stamp : null) is { } stopped)
        {
            answer = stopped;
            return true;
        }
        if (idempotent && !view.IsControl && _transactions.Refuse(request, stamp, view.IsTransactional) is { } outside)
        {
            // As in Kafka, only refusals that need no coordinator name the log start.
            answer = RefuseOutside(request, stamp, view.IsTransactional ? outside : outside with { LogStartOffset = log.Start });
            return true;
        }
        if (idempotent && CheckSequence(request, view.RecordCount, stamp, out answer) is var outcome and not AdmissionOutcome.Admitted)
        {
            return outcome == AdmissionOutcome.Refused;
        }
        if (partition.Splits.IsSplit && !view.IsControl && AnswerForSplits(request, idempotent ? stamp : null) is { } refused)
        {
            answer = refused;
            return true;
        }
        if (request.Acks == Acks.All && !view.IsControl && !partition.Durability.HasInSync(partition.Config.MinInSyncReplicas))
        {
            answer = partition.RefuseForNow(request, AppendResult.Refused(
                BrokerErrorCode.NotEnoughReplicas,
                $"Too few replicas of {partition.Name} are in sync for min.insync.replicas={partition.Config.MinInSyncReplicas}. Nothing was written. "
                + "Start the missing servers, or lower the setting."));
            return true;
        }
        if (partition.Config.Merge != MergeKind.None)
        {
            return TryMerge(request, idempotent ? stamp : null, out answer);
        }
        switch (services.Admission.Admit(partition.Durability, request.Batch.Length, out AppendResult refusal))
        {
            case AdmissionOutcome.Wait:
                return false;
            case AdmissionOutcome.Refused:
                answer = partition.RefuseForNow(request, refusal);
                return true;
            default:
                answer = Sequence(request, view.RecordCount, idempotent ? stamp : null);
                return true;
        }
    }

    /// <summary>Sequences all batches of a referenced slice if each is the next one of its producer and there is space, or none.</summary>
    /// <returns>The answer for the first batch, or null.</returns>
    public Task<AppendResult>? TryAppend(ReferencedSlice slice)
    {
        bool isInOrder = producers.AreNext(
            slice.Batches, unknownSequenceMax: !partition.Refused.IsEmpty ? -1 : _inherited is null ? int.MaxValue : 0);
        int bytes = slice.Batches.Count * ReferencedBatchBytes;
        if (!isInOrder || services.Admission.Admit(partition.Durability, bytes, out _) != AdmissionOutcome.Admitted)
        {
            return null;
        }
        slice.BaseOffset = log.End;
        (long now, long sequencedAt) = (NowMs, services.Clock.GetTimestamp());
        Task<AppendResult>? first = null;
        foreach (ReferencedBatch batch in slice.Batches)
        {
            if (batch.Stamp is { } stamp)
            {
                // The producer has resent this batch, so clear any earlier refusal.
                _ = partition.Refused.Find(stamp);
                producers.NotePending(stamp, log.End, now);
            }
            PendingAppend append = new(partition, services)
            {
                Group = partition.Group, Epoch = partition.Epoch, BaseOffset = log.End, Count = batch.Count, Stamp = batch.Stamp,
                Batch = default, ReferencedBytes = batch.Bytes, ArrivedAt = sequencedAt,
                Acknowledgement = Acknowledge(log.End, batch.Count, -1), SequencedAt = sequencedAt, SequencedMs = now,
            };
            _inFlight.Enqueue(append);
            log.AddReferenced(batch.Count);
            CountSequenced(batch.Count, batch.Bytes);
            first ??= append.Answer;
        }
        partition.Watch(sequencedAt);
        return first;
    }

    /// <summary>Frees the room that a burst of batches has left.</summary>
    public void Trim() => _inFlight.TrimExcess();

    /// <summary>Completes a batch that has become durable.</summary>
    /// <returns>False if the batch was already given up.</returns>
    public bool TryComplete(PendingAppend append)
    {
        if (!_inFlight.TryDequeue(out PendingAppend? oldest))
        {
            return false;
        }
        Invariant.Check(oldest == append, "Batches become durable in the order of their offsets.", services.Latch);
        Complete(append);
        return true;
    }

    /// <summary>Completes all batches below an offset.</summary>
    public List<PendingAppend> CompleteBelow(long endOffset)
    {
        List<PendingAppend> durable = [];
        while (_inFlight.TryPeek(out PendingAppend? append) && append.EndOffset <= endOffset)
        {
            Complete(_inFlight.Dequeue());
            durable.Add(append);
        }
        return durable;
    }

    /// <summary>Takes the traces of the batches below an offset, for their upload. Null if there are none.</summary>
    public List<IAppendTrace>? TakeTraces(long endOffset)
    {
        List<IAppendTrace>? traces = null;
        while (_unsealedTraces is { Count: > 0 } && _unsealedTraces.Peek().Offset < endOffset)
        {
            (traces ??= []).Add(_unsealedTraces.Dequeue().Trace);
        }
        return traces;
    }

    /// <summary>When the oldest batch was sequenced whose producer still waits. Null if none does.</summary>
    public long? UnansweredSince
    {
        get
        {
            // Look at all: the oldest may have been answered by AnswerOverdue.
            foreach (PendingAppend append in _inFlight)
            {
                if (!append.Answer.IsCompleted)
                {
                    return append.SequencedAt;
                }
            }
            return null;
        }
    }

    /// <summary>Answers producers that have waited too long. Their batches stay in flight, so a retry is recognized as a duplicate.</summary>
    public void AnswerOverdue(in AppendResult answer)
    {
        foreach (PendingAppend append in _inFlight)
        {
            if (!services.AppendTimeouts.IsOver(append.SequencedAt))
            {
                break;
            }
            append.Refuse(answer);
        }
    }

    /// <summary>Drops all batches that are not durable.</summary>
    /// <returns>The dropped batches, whose producers the caller must answer.</returns>
    public List<PendingAppend> GiveUp()
    {
        List<PendingAppend> failed = [.. _inFlight];
        failed.ForEach(EndReservation);
        _inFlight.Clear();
        bypassed.RemoveBelow(long.MaxValue);
        producers.FallBack();
        return failed;
    }

    // Admitted: the caller appends the batch. Refused: the caller returns the answer, which can acknowledge a duplicate.
    private AdmissionOutcome CheckSequence(in AppendRequest request, int count, in ProducerStamp stamp, out Task<AppendResult> answer)
    {
        answer = null!;
        SequenceCheck check = producers.Check(stamp, out long original);
        check = _passed?.Correct(check, stamp, WillPass(request)) ?? check;
        AppendResult? earlier = stamp.MarkerNumber is not null ? null : partition.Refused.Find(stamp)?.Refusal;
        if (earlier is null && _inherited?.MustRefuse(stamp, check) == true)
        {
            answer = partition.RefuseForNow(request, AppendResult.Refused(
                BrokerErrorCode.Overloaded, $"The former leader of {partition.Name} may have refused an earlier batch. Retry in order."));
            return AdmissionOutcome.Refused;
        }
        if (check == SequenceCheck.Next || (check == SequenceCheck.Unknown && earlier is null && !MustStartAtZero(request, stamp)))
        {
            return AdmissionOutcome.Admitted;
        }
        if (check == SequenceCheck.Duplicate && !_transactions.RepeatsEnded(request, stamp, original))
        {
            answer = AnswerDuplicate(original, count, request.Acks);
            return AdmissionOutcome.Refused;
        }
        if (check != SequenceCheck.OldEpoch)
        {
            // Report a gap only if no earlier refusal explains it and there is space for the batch. A wrong sequence may be fatal for the producer,
            // but refusals and a lack of space are temporary.
            if (earlier is { } refused)
            {
                answer = partition.RefuseForNow(request, refused);
                return AdmissionOutcome.Refused;
            }
            AdmissionOutcome outcome = services.Admission.Probe(partition.Durability, request.Batch.Length, out AppendResult refusal);
            if (outcome != AdmissionOutcome.Admitted)
            {
                answer = outcome == AdmissionOutcome.Refused ? partition.RefuseForNow(request, refusal) : null!;
                return outcome;
            }
        }
        answer = check == SequenceCheck.OldEpoch
            ? Task.FromResult(Refuse(
                BrokerErrorCode.InvalidProducerEpoch,
                $"Epoch {stamp.Epoch} of producer {stamp.ProducerId} has ended: a newer instance writes to {partition.Name}."))
            : ConfirmGapAsync(stamp, Refuse(
                BrokerErrorCode.OutOfOrderSequence,
                $"Sequence {stamp.FirstSequence} of producer {stamp.ProducerId} does not follow the producer's last sequence in {partition.Name}."));
        return AdmissionOutcome.Refused;
    }

    private AppendResult Refuse(BrokerErrorCode error, string message) => AppendResult.Refused(error, message) with { LogStartOffset = log.Start };

    // The producer's next batches must not overtake this one. If the refusal is final, they leave a gap.
    private Task<AppendResult> RefuseOutside(in AppendRequest request, in ProducerStamp stamp, in AppendResult refusal)
    {
        if (refusal.Error.IsRetriable())
        {
            return partition.RefuseForNow(request, refusal);
        }
        if (producers.Check(stamp, out _) == SequenceCheck.Unknown)
        {
            partition.Refused.Add(stamp, Refuse(
                BrokerErrorCode.OutOfOrderSequence, $"An earlier batch of producer {stamp.ProducerId} was refused. {refusal.Message}"));
        }
        services.Metrics.BatchRefused(refusal.Error);
        return Task.FromResult(refusal);
    }

    // A process that has lost the partition without knowing it yet does not have the batches that the next leader has stored.
    private async Task<AppendResult> ConfirmGapAsync(ProducerStamp stamp, AppendResult gap)
    {
        if (services.Barrier is not { } barrier || await barrier.FindRefusalAsync(partition, CancellationToken.None) is not { } refusal)
        {
            return gap;
        }
        AppendResult refused = AppendResult.Refused(BrokerErrorCode.NotLeader, refusal.Message);
        partition.Refused.Add(stamp, refused);
        return refused;
    }

    // A batch that adds its partition to a transaction is the first of its epoch. Only such a batch has both a verdict and that claim.
    private static bool MustStartAtZero(in AppendRequest request, in ProducerStamp stamp) =>
        stamp.FirstSequence > 0 && request is { Verdict: not null, Transaction.AddsPartition: true };

    private Task<AppendResult> Sequence(in AppendRequest request, int count, ProducerStamp? stamp)
    {
        Invariant.Check(stamp is null || producers.Loaded, "A sequence is checked only against the complete state of the producers.", services.Latch);
        bool isEarly = partition.Durability.AnswersEarly(request.Acks, partition.Config);
        Invariant.Check(!isEarly || request.Acks != Acks.All, "With acks=all, only a durable batch is acknowledged.", services.Latch);
        long baseOffset = log.End;
        long now = NowMs;
        BufferSlice stored = Store(request.Batch);
        long appendTime = -1;
        if (partition.Config.TimestampType == TimestampType.LogAppendTime && !partition.Gate.IsCopying)
        {
            appendTime = now;
            RecordBatchStamp.SetLogAppendTime(stored.Span, now);
        }
        RecordBatchStamp.SetOffset(stored.Span, baseOffset, (int)partition.Epoch);
        long sequencedAt = services.Clock.GetTimestamp();
        log.Add(new TailBatch(baseOffset, count, partition.Epoch, new RecordBatchView(stored.Span).MaxTimestamp, stored)
        {
            UncompressedBytes = request.UncompressedBytes,
            AddedAt = sequencedAt,
        });
        services.Memory.Entered(stored.Length);
        if (stamp is { } known)
        {
            producers.NotePending(known, baseOffset, now);
        }
        PendingAppend append = new(partition, services)
        {
            Group = partition.Group,
            Epoch = partition.Epoch,
            BaseOffset = baseOffset,
            Count = count,
            Batch = stored,
            Stamp = stamp,
            Trace = request.Trace,
            Acknowledgement = Acknowledge(baseOffset, count, appendTime),
            ArrivedAt = request.ArrivedAt ?? sequencedAt,
            SequencedAt = sequencedAt,
            SequencedMs = now,
            IsAnsweredEarly = isEarly,
        };
        _inFlight.Enqueue(append);
        if (request.Trace is { } trace && (_unsealedTraces ??= new()).Count < UnsealedTracesMax)
        {
            _unsealedTraces.Enqueue((baseOffset, trace));
        }
        if (isEarly)
        {
            log.AnsweredEarlyEnd = log.End;
        }
        CountSequenced(new RecordBatchView(stored.Span).RecordCount, stored.Length);
        services.Admission.CountInFlight(partition.Durability, stored.Length);
        if (!bypassed.TryAdd(append))
        {
            partition.Durability.Write(services.NodeLog, append);
        }
        if (partition.Durability.WaitsForUpload)
        {
            partition.ReadyForUpload(partition, stored.Length);
            partition.Watch(append.SequencedAt);
        }
        return Answer(append, isEarly);
    }

    private void CountSequenced(int records, int bytes)
    {
        services.Metrics.BatchSequenced(records, bytes);
        services.Metrics.Activity.CountAppended(partition.Partition.Topic, records, bytes);
    }

    // Copy small batches, because each would keep its whole request in memory.
    private BufferSlice Store(BufferSlice batch)
    {
        if (batch.Length < SlabArena.SmallBatchBytesMax)
        {
            return services.Slabs.Store(batch.Span);
        }
        batch.Owner.Retain();
        return batch;
    }

    private static Task<AppendResult> Answer(PendingAppend append, bool isEarly) => !isEarly
        ? append.Answer
        : Task.FromResult(append.Acknowledgement with { Durability = AckDurability.Eventual, Timing = append.IsAnsweredEarly ? append : null });

    private AppendResult Acknowledge(long baseOffset, int count, long appendTimeMs) =>
        new(BrokerErrorCode.None, null, baseOffset, count, appendTimeMs, log.Start, partition.Epoch, partition.Durability.Acknowledged);

    private Task<AppendResult> AnswerDuplicate(long originalOffset, int count, Acks acks)
    {
        foreach (PendingAppend pending in _inFlight)
        {
            if (pending.BaseOffset == originalOffset)
            {
                return Answer(pending, partition.Durability.AnswersEarly(acks, partition.Config));
            }
        }
        return Task.FromResult(Acknowledge(originalOffset, count, -1));
    }

    private void Complete(PendingAppend append)
    {
        Invariant.Check(append.BaseOffset == log.HighWatermark, "The high watermark passes each batch when it becomes durable.", services.Latch);
        if (append.Stamp is { } stamp)
        {
            producers.NoteDurable(stamp, append.BaseOffset, append.SequencedMs);
        }
        long now = services.Clock.GetTimestamp();
        append.NoteDurable(now);
        services.Metrics.BatchAcknowledged(append.Acknowledgement.Durability, services.Clock.GetElapsedTime(append.SequencedAt, now));
        EndReservation(append);
        log.Show(append.EndOffset, append.Batch.Length + append.ReferencedBytes);
    }

    // A referenced batch keeps its reservation until it is durable or given up, because no tail counts its memory.
    private void EndReservation(PendingAppend append)
    {
        services.Admission.CountInFlight(partition.Durability, -append.Batch.Length);
        if (append.ReferencedBytes > 0)
        {
            services.Memory.Entered(ReferencedBatchBytes);
        }
    }
}
