using System.Collections.ObjectModel;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Segments;
using StreamHouse.Records;

namespace StreamHouse.Broker.Uploads;

/// <summary>The pieces of an upload. A store that knows this type can keep them beyond its PUT, and can ask replicas for their batches.</summary>
internal sealed class TailContent(SegmentObject segment, IReadOnlyList<SealedSlice> slices)
    : ReadOnlyCollection<ReadOnlyMemory<byte>>([.. segment.Content]), ISlicedContent
{
    public bool HasPinnableSlice => segment.Slices.Any(static slice => slice.Length >= PinnedReader.BytesMin);

    /// <summary>Combines the CRC-32C of the object from those of its slices.</summary>
    public uint ComputeChecksum() => Crc32C.Append(
        segment.Slices.Aggregate(Crc32C.Compute(this[0].Span), static (crc, slice) => Crc32C.Combine(crc, slice.Crc, slice.Length)), this[^1].Span);

    /// <summary>Lists the slices of quorum partitions, in their order.</summary>
    public TailRange[] ListReplicated() =>
    [
        .. slices.Zip(segment.Slices).Where(pair => pair.First.Partition.Durability.IsReplicated).Select(pair => new TailRange(
            pair.First.Partition.Group, pair.First.Epoch, pair.First.BaseOffset, pair.Second.Position, pair.Second.Length)),
    ];

    public void Retain()
    {
        foreach (SealedSlice slice in slices)
        {
            slice.Retain();
        }
    }

    public void Release()
    {
        foreach (SealedSlice slice in slices)
        {
            slice.Release();
        }
    }
}

/// <summary>Consecutive batches of a Raft group, and their place in an object. It is part of the wire format.</summary>
/// <param name="Epoch">The epoch of the writer that uploads them.</param>
/// <param name="Offset">The offset of the first record.</param>
internal sealed record TailRange(long Group, long Epoch, long Offset, long Position, long Bytes);
