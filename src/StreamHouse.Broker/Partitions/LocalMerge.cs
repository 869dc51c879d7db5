using StreamHouse.Broker.Buffers;
using StreamHouse.Broker.Convergence;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Partitions;

/// <summary>The merge of a producer's batch, made outside the partition's lock. It is valid only until the keys' state changes.</summary>
internal sealed class LocalMerge : IDisposable
{
    /// <summary>Takes over one reference to the producer's batch.</summary>
    public LocalMerge(BufferSlice source) => Source = source;

    public BufferSlice Source { get; }

    /// <summary>The new states. Null if the batch is refused.</summary>
    public MergedBatch? Merged { get; private set; }

    /// <summary>The batch to store.</summary>
    public BufferSlice? Built { get; private set; }

    public BrokerException? Refusal { get; set; }

    /// <summary>The offset after the stored batch. Null unless it was sequenced.</summary>
    public long? EndOffset { get; set; }

    /// <exception cref="BrokerException">The batch is refused.</exception>
    public void Run(MergeState state, TopicConfig config, long nowMs, SlabArena slabs)
    {
        RecordBatchView view = new(Source.Span);
        Merged = state.MergeLocal(view, config, nowMs);
        RecordBatchOptions options = new()
        {
            Codec = view.Codec, ProducerId = view.ProducerId, ProducerEpoch = view.ProducerEpoch, BaseSequence = view.BaseSequence,
        };
        Built = slabs.Copy(Merged.Build(options, config));
    }

    public void Dispose()
    {
        Built?.Owner.Release();
        Merged?.Dispose();
        Source.Owner.Release();
    }
}
