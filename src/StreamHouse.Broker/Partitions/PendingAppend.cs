using StreamHouse.Broker.NodeLogs;
using StreamHouse.Broker.Producers;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Partitions;

/// <summary>A batch that has its offset but is not durable yet.</summary>
internal sealed class PendingAppend(PartitionWriter partition) : NodeLogEntry
{
    private readonly TaskCompletionSource<AppendResult> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);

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

    /// <summary>The offset after the last record.</summary>
    public long EndOffset => BaseOffset + Count;

    /// <summary>Completes when the batch is durable or refused.</summary>
    public Task<AppendResult> Answer => _answer.Task;

    /// <inheritdoc/>
    public override void OnDurable() => partition.OnLogged(this);

    /// <inheritdoc/>
    public override void OnFailed(Exception cause) =>
        partition.Close(BrokerErrorCode.StorageFailed, $"The node log failed, so the batch may or may not be stored: {cause.Message}");

    /// <summary>Sends the acknowledgement.</summary>
    public void Acknowledge() => _answer.TrySetResult(Acknowledgement);

    /// <summary>Sends a refusal.</summary>
    public void Refuse(in AppendResult refusal) => _answer.TrySetResult(refusal);
}
