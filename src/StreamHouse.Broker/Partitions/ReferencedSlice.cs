using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Producers;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Partitions;

/// <summary>What a leader knows of batches that an API server has stored.</summary>
internal sealed class ReferencedSlice(SliceReference reference, ReferencedBatch[] batches)
{
    // No API server writes a larger object.
    private const long ObjectBytesMax = 1L << 30;

    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public SliceReference Reference => reference;

    public IReadOnlyList<ReferencedBatch> Batches => batches;

    public long Bytes { get; private init; }

    public long Records { get; private init; }

    /// <summary>The first offset. The partition sets it when it accepts the slice.</summary>
    public long BaseOffset { get; set; }

    /// <summary>Completes when the slice's commit has ended, with any outcome.</summary>
    public Task Ended => _ended.Task;

    private long MaxTimestamp { get; init; }

    private int CodecBits { get; init; }

    /// <summary>Reads the batch headers of a reference. Returns null if they are malformed, or do not fit the object or the topic.</summary>
    public static ReferencedSlice? TryRead(SliceReference reference, ReadOnlySpan<byte> headers, TopicConfig config)
    {
        (int count, int rest) = Math.DivRem(headers.Length, RecordBatchLayout.Records);
        if (count is 0 or > SliceReference.BatchesMax || rest > 0 || config.TimestampType != TimestampType.CreateTime)
        {
            return null;
        }
        ReferencedBatch[] batches = new ReferencedBatch[count];
        (long bytes, long records, long maxTimestamp, int codecBits) = (0, 0, long.MinValue, 0);
        for (int i = 0; i < count; i++)
        {
            RecordBatchView header = new(headers.Slice(i * RecordBatchLayout.Records, RecordBatchLayout.Records));
            if (!IsAcceptable(header, config))
            {
                return null;
            }
            bool isIdempotent = ProducerStamp.TryRead(header, out ProducerStamp stamp);
            batches[i] = new ReferencedBatch(header.RecordCount, (int)header.SizeBytes, isIdempotent ? stamp : null);
            bytes += header.SizeBytes;
            records += header.RecordCount;
            maxTimestamp = Math.Max(maxTimestamp, header.MaxTimestamp);
            codecBits |= 1 << (int)header.Codec;
        }
        bool fits = reference.ObjectBytes is > 0 and <= ObjectBytesMax && records <= int.MaxValue
            && reference.UncompressedBytes is > 0 and <= (long)SliceReference.BatchesMax * int.MaxValue
            && reference.Position >= SegmentLayout.HeaderBytes && reference.Position <= reference.ObjectBytes - SegmentLayout.FooterBytes - bytes;
        return !fits ? null
            : new ReferencedSlice(reference, batches) { Bytes = bytes, Records = records, MaxTimestamp = maxTimestamp, CodecBits = codecBits };
    }

    /// <summary>Creates the manifest entry.</summary>
    public SliceCommit ToCommit(TopicPartition partition, long epoch, in SealedState producers) => new(
        partition, epoch, BaseOffset, BaseOffset + Records, reference.Position, Bytes, MaxTimestamp, Records, [new LeaderEpochRow(epoch, BaseOffset)])
    {
        Compression = new SliceCompression(CodecBits, reference.UncompressedBytes),
        StateSlices = producers.OlderSlices,
        Producers = producers.Snapshot.Encode(),
    };

    /// <summary>Completes <see cref="Ended"/>.</summary>
    public void End() => _ended.SetResult();

    private static bool IsAcceptable(in RecordBatchView header, TopicConfig config) =>
        header.Magic == RecordBatchLayout.MagicV2 && header.SizeBytes <= int.MaxValue && BatchIntake.RefuseSize((int)header.SizeBytes, config) is null
        && header.RecordCount > 0 && header.LastOffsetDelta == header.RecordCount - 1 && (!header.HasProducerId || header.BaseSequence >= 0)
        && !header.IsTransactional && !header.IsControl && !header.IsLogAppendTime
        && header.Codec <= CompressionCodec.Zstd && (config.Compression ?? header.Codec) == header.Codec;
}

/// <summary>A batch of a <see cref="ReferencedSlice"/>.</summary>
/// <param name="Count">Number of records.</param>
/// <param name="Bytes">Its size.</param>
/// <param name="Stamp">The producer's stamp, if the producer is idempotent.</param>
internal readonly record struct ReferencedBatch(int Count, int Bytes, ProducerStamp? Stamp);
