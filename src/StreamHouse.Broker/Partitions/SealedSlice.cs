using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Partitions;

/// <summary>
/// A range of a partition's tail on its way into an object. Its bounds stay the same in all attempts to upload it. It keeps the batches' buffers
/// until each user has called <see cref="Release"/>.
/// </summary>
internal sealed class SealedSlice(
    PartitionWriter partition, long epoch, long baseOffset, long endOffset, long logStartOffset,
    IReadOnlyList<BufferSlice> batches, long bytes, SealedState producers)
{
    private int _users = 1;

    public PartitionWriter Partition => partition;

    /// <summary>The lease epoch to commit under.</summary>
    public long Epoch => epoch;

    public long BaseOffset => baseOffset;

    /// <summary>The offset after the last record.</summary>
    public long EndOffset => endOffset;

    public long LogStartOffset => logStartOffset;

    public IReadOnlyList<BufferSlice> Batches => batches;

    public long Bytes => bytes;

    /// <summary>The size that the batches have without compression; null if it is unknown.</summary>
    public long? UncompressedBytes { get; init; }

    /// <summary>The producer state as of exactly <see cref="EndOffset"/>.</summary>
    public SealedState Producers => producers;

    /// <summary>See <see cref="SliceCommit.Transactions"/>.</summary>
    public SliceTransactions? Transactions { get; init; }

    /// <summary>Completes when the upload of the partition's previous slice has ended. This slice must not be committed earlier.</summary>
    public required Task Earlier { get; init; }

    /// <summary>Set if an API server has stored the batches. Then <see cref="Batches"/> is empty, and the slice only needs its commit.</summary>
    public ReferencedSlice? Referenced { get; init; }

    /// <summary>When the first attempt to upload it began, and when the last one ended, as timestamps of the clock. Null until then.</summary>
    public (long BeganAt, long EndedAt)? Upload { get; set; }

    /// <summary>The traces of the sampled batches. Null if there are none.</summary>
    public IReadOnlyList<IAppendTrace>? Traces { get; init; }

    /// <summary>Adds a step to all traces. See <see cref="IAppendTrace.AddStep"/>.</summary>
    public void Trace(AppendStep step, TimeSpan duration, long objectBytes, string? failure)
    {
        for (int i = 0; i < Traces?.Count; i++)
        {
            Traces[i].AddStep(step, duration, objectBytes, failure);
        }
    }

    /// <summary>Adds a user of the buffers.</summary>
    public void Retain() => Interlocked.Increment(ref _users);

    /// <summary>Removes a user of the buffers.</summary>
    public void Release()
    {
        if (Interlocked.Decrement(ref _users) > 0)
        {
            return;
        }
        foreach (BufferSlice batch in batches)
        {
            batch.Owner.Release();
        }
    }
}
