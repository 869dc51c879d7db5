using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Broker.Producers;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Partitions;

/// <summary>A batch that has its offset but is not durable yet.</summary>
internal sealed class PendingAppend(PartitionWriter partition, PartitionServices services) : NodeLogEntry, IAppendTiming
{
    private readonly TaskCompletionSource<AppendResult> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long? _storedAt;
    private long? _durableAt;
    private bool _isCounted;

    /// <summary>The producer's stamp, if the producer is idempotent.</summary>
    public ProducerStamp? Stamp { get; init; }

    /// <summary>The size of a batch that an API server has stored. Its <see cref="NodeLogEntry.Batch"/> is empty. 0 for other batches.</summary>
    public int ReferencedBytes { get; init; }

    /// <summary>The answer to send once the batch is durable.</summary>
    public required AppendResult Acknowledgement { get; init; }

    /// <summary>When the batch was sequenced, as a timestamp of the clock.</summary>
    public required long SequencedAt { get; init; }

    /// <summary>When the batch was sequenced, in ms since 1970.</summary>
    public required long SequencedMs { get; init; }

    /// <summary>When the batch reached its partition, as a timestamp of the clock.</summary>
    public required long ArrivedAt { get; init; }

    /// <summary>Whether the producer gets its answer when the batch is sequenced.</summary>
    public bool IsAnsweredEarly { get; init; }

    /// <summary>Whether the uploader has learned of the batch before it became durable.</summary>
    public bool IsCountedForUpload { get; set; }

    /// <inheritdoc/>
    public AppendSteps Steps
    {
        get
        {
            long end = AcknowledgedAt;
            long began = IsAnsweredEarly ? end : WriteBeganAt ?? end;
            long queue = Between(ArrivedAt, began);
            return IsAnsweredEarly || _storedAt is not { } stored
                ? new AppendSteps(queue, Between(began, end), 0, 0, 0)
                : new AppendSteps(queue, 0, Between(began, stored), Between(stored, end), 0);
        }
    }

    private long AcknowledgedAt => IsAnsweredEarly ? SequencedAt : _durableAt ?? SequencedAt;

    /// <summary>The offset after the last record.</summary>
    public long EndOffset => BaseOffset + Count;

    /// <summary>Completes when the batch is durable or refused.</summary>
    public Task<AppendResult> Answer => _answer.Task;

    /// <inheritdoc/>
    public override void OnDurable() => partition.OnLogged(this);

    /// <inheritdoc/>
    public override void OnFailed(Exception cause) =>
        partition.Close(BrokerErrorCode.StorageFailed, $"The node log failed, so the batch may or may not be stored: {cause.Message}");

    /// <summary>Notes the upload of the batch. A batch that an API server has stored has none here, and its commit begins at once.</summary>
    public void NoteUpload(SealedSlice slice) => (WriteBeganAt, _storedAt) = slice.Upload ?? (SequencedAt, SequencedAt);

    /// <summary>Notes when the batch became durable.</summary>
    public void NoteDurable(long at) => _durableAt = at;

    /// <summary>Sends the acknowledgement, unless an invariant is broken.</summary>
    public void Acknowledge() => _answer.TrySetResult(services.Latch.IsBroken
        ? AppendResult.Refused(BrokerErrorCode.TimedOut, $"The batch may or may not be stored. {FailureLatch.BrokenMessage}")
        : Acknowledgement with { Timing = this });

    /// <inheritdoc/>
    public void Answered()
    {
        // A producer that repeats a batch in flight shares the answer of the original.
        if (!Interlocked.Exchange(ref _isCounted, true))
        {
            long now = services.Clock.GetTimestamp();
            services.Metrics.Activity.CountAnswered(new TimedAppend(
                partition.Partition, BaseOffset, Count, Batch.Length + ReferencedBytes,
                IsAnsweredEarly ? AckDurability.Eventual : Acknowledgement.Durability, Steps with { Answer = Between(AcknowledgedAt, now) }, now));
        }
    }

    /// <summary>Sends a refusal.</summary>
    public void Refuse(in AppendResult refusal) => _answer.TrySetResult(refusal);

    private long Between(long from, long to) => ActivityLedger.Microseconds(services.Clock, from, to);
}
