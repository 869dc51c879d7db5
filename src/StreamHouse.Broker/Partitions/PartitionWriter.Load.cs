using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Broker.Partitions;

/// <content>Shows how much the partition takes, and which batches.</content>
internal sealed partial class PartitionWriter
{
    /// <inheritdoc cref="PartitionLog.OpenedAtOffset"/>
    public long OpenedAtOffset => _log.OpenedAtOffset;

    /// <summary>The bytes that this writer has made visible, and the offset after them.</summary>
    public (long Bytes, long EndOffset) Appended
    {
        get
        {
            lock (_lock)
            {
                return (_log.ShownBytes, _log.HighWatermark);
            }
        }
    }

    /// <summary>Returns visible batches from memory in a scattered order, with one reference to each. Every batch has the same chance.</summary>
    /// <param name="from">Batches that end at or before this offset are left out.</param>
    /// <param name="countMax">The most batches to return.</param>
    public List<BufferSlice> RetainSample(long from, int countMax)
    {
        // Any number of batches is coprime to this prime, so the steps visit no batch twice.
        const long Step = 2_654_435_761;
        lock (_lock)
        {
            int first = _log.Tail.Find(from);
            int count = Math.Max(0, _log.Tail.Find(_log.HighWatermark) - first);
            long start = (long)(StableHash.Mix((ulong)_log.HighWatermark) >> 32);
            List<BufferSlice> batches = [];
            for (int i = 0; i < Math.Min(count, countMax); i++)
            {
                BufferSlice batch = _log.Tail[first + (int)((start + (i * Step)) % count)].Slice;
                batch.Owner.Retain();
                batches.Add(batch);
            }
            return batches;
        }
    }
}
