using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;

namespace StreamHouse.Broker.Segments;

/// <summary>The fields of a batch header that segment reads need.</summary>
internal readonly record struct BatchHead(long BaseOffset, long NextOffset, int Size, int LeaderEpoch, long MaxTimestamp, uint Crc, bool IsEmpty)
{
    /// <summary>Reads a header that may continue in a second piece.</summary>
    /// <returns>False if the bytes cannot be a batch header.</returns>
    public static bool TryRead(ReadOnlySpan<byte> first, ReadOnlySpan<byte> rest, out BatchHead head)
    {
        if (first.Length >= RecordBatchLayout.Records)
        {
            return TryRead(first, out head);
        }
        Span<byte> whole = stackalloc byte[RecordBatchLayout.Records];
        first.CopyTo(whole);
        rest[..(whole.Length - first.Length)].CopyTo(whole[first.Length..]);
        return TryRead(whole, out head);
    }

    /// <summary>Whether the batch can be the one at an offset of a slice, which has some bytes left from there.</summary>
    public bool Matches(SegmentRow row, long offset, long bytesLeft) =>
        BaseOffset == offset && NextOffset <= row.EndOffset && Size <= bytesLeft && LeaderEpoch <= row.Epoch;

    private static bool TryRead(ReadOnlySpan<byte> source, out BatchHead head)
    {
        var view = new RecordBatchView(source);
        bool possible = view.Magic == RecordBatchLayout.MagicV2
            && view.BatchLength >= RecordBatchLayout.BatchLengthMin
            && view.SizeBytes <= int.MaxValue
            && view.LastOffsetDelta >= 0;
        head = possible
            ? new BatchHead(
                view.BaseOffset, view.NextOffset, (int)view.SizeBytes, view.PartitionLeaderEpoch, view.MaxTimestamp, view.Crc, view.RecordCount == 0)
            : default;
        return possible;
    }
}
