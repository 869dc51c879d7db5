namespace StreamHouse.Contracts.Partitions;

/// <summary>An acknowledged batch of a producer.</summary>
/// <param name="FirstSequence">Sequence of its first record.</param>
/// <param name="LastSequence">Sequence of its last record. Smaller than the first if the sequence wrapped around.</param>
/// <param name="BaseOffset">Offset of its first record.</param>
/// <param name="TimestampMs">When it was appended, ms since 1970.</param>
public readonly record struct ProducedBatch(int FirstSequence, int LastSequence, long BaseOffset, long TimestampMs);

/// <summary>The state of one producer in one partition.</summary>
/// <param name="ProducerId">Its id.</param>
/// <param name="Epoch">Its newest epoch.</param>
/// <param name="Batches">Its newest batches in that epoch, oldest first. Kafka clients have at most five in flight.</param>
public sealed record ProducerEntry(long ProducerId, short Epoch, IReadOnlyList<ProducedBatch> Batches)
{
    /// <summary>The marker of its last transaction. Null if it has ended none here.</summary>
    public WrittenMarker? Marker { get; init; }

    /// <summary>The first offset of its open transaction, or null. Only <see cref="IPartitions.ListProducersAsync"/> sets it.</summary>
    public long? OpenOffset { get; init; }
}

/// <summary>A marker in the log.</summary>
/// <param name="Number">See <see cref="TransactionMarker.Number"/>.</param>
/// <param name="Offset">Its offset.</param>
/// <param name="TimestampMs">When it was appended, ms since 1970.</param>
public readonly record struct WrittenMarker(int Number, long Offset, long TimestampMs);
