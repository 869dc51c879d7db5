using StreamHouse.Broker.Producers;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Partitions;

/// <content>Refuses appends that cannot be stored, and closes the partition.</content>
internal sealed partial class PartitionWriter
{
    private const string SchemaIsLate = "The metadata did not tell a batch's schema";

    /// <summary>Refuses a batch for good, because of its records. It will not come back, so later batches must not wait for it.</summary>
    public Task<AppendResult> RefuseRecords(in AppendRequest request, in AppendResult refusal)
    {
        if (ProducerStamp.TryRead(new RecordBatchView(request.Batch.Span), out ProducerStamp stamp))
        {
            _ = Refused.Find(stamp);
        }

        // Kafka adds the log start to errors of records and sequences, so that producers can tell whether their earlier records have been deleted.
        lock (_lock)
        {
            return Refuse(refusal with { LogStartOffset = _log.Start });
        }
    }

    /// <summary>Refuses a batch for a reason that may pass, and remembers it for the batches that follow.</summary>
    public Task<AppendResult> RefuseForNow(in AppendRequest request, in AppendResult refusal)
    {
        _services.Metrics.BatchRefused(refusal.Error);
        Refused.Add(request.Batch.Span, refusal);
        return Task.FromResult(refusal);
    }

    /// <summary>See <see cref="IPartitions.Withdraw"/>.</summary>
    public bool Withdraw(Task<AppendResult> append)
    {
        lock (_lock)
        {
            string what = _queue.AwaitsSchema ? SchemaIsLate : "There was no space for the batch";
            if (!_queue.TryRefuse(append, _services.Admission.RefuseWaiting($"{what} within the time that the request allows")))
            {
                return false;
            }
        }
        SequenceWaiting();
        return true;
    }

    /// <summary>Refuses appends that have waited too long. <see cref="AppendTimeouts"/> calls it after <see cref="Watch"/>.</summary>
    public void OnWaitOver()
    {
        lock (_lock)
        {
            _watched = false;
            string what = _producers.LoadRequested ? "The state of the partition's producers could not be read"
                : _queue.AwaitsSchema ? SchemaIsLate
                : Config.Merge != MergeKind.None && !Merges.CanMerge ? "The state of the partition's keys was not loaded"
                : "There was no space for the batch";
            AppendResult refusal = _services.Admission.RefuseWaiting($"{what} within {_services.AppendTimeouts.WaitMax.TotalSeconds:0.#} s");

            // A merge always ends. If it counted as a wait, a slow one would be refused at each retry.
            for (int refused = Merges.IsAwaited ? 0 : _queue.RefuseOverdue(refusal); refused > 0; refused--)
            {
                _services.Metrics.BatchRefused(refusal.Error);
            }
            if (Durability.WaitsForUpload && _services.Admission.RefuseUnstored() is { } unstored)
            {
                _sequencer.AnswerOverdue(unstored);
            }
            if (Durability.WaitsForUpload && _sequencer.UnansweredSince is { } since)
            {
                // An overdue batch without an answer means that uploads work. Look at it again after another wait.
                long next = _services.AppendTimeouts.IsOver(since) ? _services.Clock.GetTimestamp() : since;
                Watch(Math.Min(next, _queue.WaitingSince ?? next));
            }
        }
        SequenceWaiting();
    }

    /// <summary>
    /// Closes the partition. Waiting and later appends are refused with <paramref name="error"/>. Used when the lease is lost, the topic is deleted,
    /// or storage has failed. A partition that was closed to appends only is closed to readers too, and its tail leaves the memory.
    /// </summary>
    public void Close(BrokerErrorCode error, string message)
    {
        List<PendingAppend> failed;
        AppendResult refusal = AppendResult.Refused(error, message);
        lock (_lock)
        {
            if (_closed is not null && (IsUnreadable || !EndsReads(error)))
            {
                return;
            }
            _closed = refusal;
            failed = _sequencer.GiveUp();
            _queue.RefuseAll(refusal);
            _log.WakeReaders();
            _tieredWaiters.FailAll(error, message);
            _log.VisibleWaiters.FailAll(error, message);
            if (IsUnreadable)
            {
                _log.Tail.Clear();
            }
        }
        Closed(this, EndsReads(error));
        // These batches have been sequenced. Their commit may have succeeded, or the next start may find them in the node log.
        AppendResult unknown = error == BrokerErrorCode.UnknownTopic
            ? refusal : AppendResult.Refused(BrokerErrorCode.TimedOut, $"The batch may or may not be stored. {message}");
        foreach (PendingAppend append in failed)
        {
            if (append.Stamp is { } stamp)
            {
                Refused.Add(stamp, refusal);
            }
            append.Refuse(unknown);
        }
    }

    private static bool EndsReads(BrokerErrorCode error) =>
        error is BrokerErrorCode.UnknownTopic or BrokerErrorCode.Fenced or BrokerErrorCode.NotLeader;
}
