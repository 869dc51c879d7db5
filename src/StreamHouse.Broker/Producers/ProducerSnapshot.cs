using System.Buffers.Binary;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Producers;

/// <summary>
/// Durable producer state of a partition as of one offset. Encoding: u32 number of producers; for each i64 id, i16 epoch, u8 number of batches; for
/// each batch i32 first sequence, i32 last sequence, i64 base offset, i64 timestamp. All numbers are big-endian. An empty snapshot has no bytes. The
/// highest bit of the first number marks a partial snapshot: it contains only the producers that changed after an older slice. The
/// highest bit of the number of batches says that the producer's last marker follows them: i32 number, i64 offset, i64 timestamp.
/// </summary>
public sealed class ProducerSnapshot
{
    /// <summary>Number of batches remembered per producer. Kafka clients have at most as many in flight.</summary>
    public const int BatchesMax = 5;

    private const int PartialBit = int.MinValue;
    private const int CountBytes = 4;
    private const int ProducerBytes = 8 + 2 + 1;
    private const int BatchBytes = 4 + 4 + 8 + 8;
    private const int MarkerBit = 0x80;
    private const int MarkerBytes = 4 + 8 + 8;

    /// <param name="producers">One entry per producer id.</param>
    /// <param name="isPartial">See <see cref="IsPartial"/>.</param>
    public ProducerSnapshot(IReadOnlyList<ProducerEntry> producers, bool isPartial = false)
    {
        ArgumentNullException.ThrowIfNull(producers);
        int bytes = 0;
        foreach (ProducerEntry producer in producers)
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThan(producer.Batches.Count, BatchesMax, nameof(producers));
            bytes = checked(bytes + ProducerBytes + (producer.Batches.Count * BatchBytes) + (producer.Marker is null ? 0 : MarkerBytes));
        }
        Producers = producers;
        IsPartial = isPartial;
        EncodedBytes = producers.Count == 0 && !isPartial ? 0 : bytes + CountBytes;
    }

    /// <summary>A snapshot without producers.</summary>
    public static ProducerSnapshot Empty { get; } = new([]);

    /// <summary>One entry per producer id.</summary>
    public IReadOnlyList<ProducerEntry> Producers { get; }

    /// <summary>
    /// Whether this must be applied on top of the state of an older slice. Most slices of a partition with many producers store only changes, so that
    /// a small slice stays small. So do slices that are written while the state before them cannot be read.
    /// </summary>
    public bool IsPartial { get; }

    /// <summary>Size of the encoding.</summary>
    public int EncodedBytes { get; }

    /// <summary>Returns the encoding in an array of its own.</summary>
    public byte[] Encode()
    {
        byte[] bytes = new byte[EncodedBytes];
        Encode(bytes);
        return bytes;
    }

    /// <summary>Writes <see cref="EncodedBytes"/> bytes.</summary>
    public void Encode(Span<byte> destination)
    {
        if (EncodedBytes == 0)
        {
            return;
        }
        BinaryPrimitives.WriteInt32BigEndian(destination, Producers.Count | (IsPartial ? PartialBit : 0));
        destination = destination[CountBytes..];
        foreach (ProducerEntry producer in Producers)
        {
            BinaryPrimitives.WriteInt64BigEndian(destination, producer.ProducerId);
            BinaryPrimitives.WriteInt16BigEndian(destination[8..], producer.Epoch);
            destination[10] = (byte)(producer.Batches.Count | (producer.Marker is null ? 0 : MarkerBit));
            destination = destination[ProducerBytes..];
            for (int i = 0; i < producer.Batches.Count; i++)
            {
                ProducedBatch batch = producer.Batches[i];
                BinaryPrimitives.WriteInt32BigEndian(destination, batch.FirstSequence);
                BinaryPrimitives.WriteInt32BigEndian(destination[4..], batch.LastSequence);
                BinaryPrimitives.WriteInt64BigEndian(destination[8..], batch.BaseOffset);
                BinaryPrimitives.WriteInt64BigEndian(destination[16..], batch.TimestampMs);
                destination = destination[BatchBytes..];
            }
            if (producer.Marker is { } marker)
            {
                BinaryPrimitives.WriteInt32BigEndian(destination, marker.Number);
                BinaryPrimitives.WriteInt64BigEndian(destination[4..], marker.Offset);
                BinaryPrimitives.WriteInt64BigEndian(destination[12..], marker.TimestampMs);
                destination = destination[MarkerBytes..];
            }
        }
    }

    /// <summary>Decodes the output of <see cref="Encode()"/>.</summary>
    /// <returns>Null if the bytes are not exactly one snapshot.</returns>
    public static ProducerSnapshot? TryDecode(ReadOnlySpan<byte> source)
    {
        if (source.IsEmpty)
        {
            return Empty;
        }
        if (source.Length < CountBytes)
        {
            return null;
        }
        int count = BinaryPrimitives.ReadInt32BigEndian(source);
        source = source[CountBytes..];
        bool isPartial = (count & PartialBit) != 0;
        count &= ~PartialBit;
        if ((count < 1 && !isPartial) || count > source.Length / ProducerBytes)
        {
            return null;
        }
        var producers = new ProducerEntry[count];
        for (int i = 0; i < count; i++)
        {
            if (TryDecodeProducer(ref source) is not { } producer)
            {
                return null;
            }
            producers[i] = producer;
        }
        return source.IsEmpty ? new ProducerSnapshot(producers, isPartial) : null;
    }

    private static ProducerEntry? TryDecodeProducer(ref ReadOnlySpan<byte> source)
    {
        if (source.Length < ProducerBytes)
        {
            return null;
        }
        long id = BinaryPrimitives.ReadInt64BigEndian(source);
        short epoch = BinaryPrimitives.ReadInt16BigEndian(source[8..]);
        (int count, bool hasMarker) = (source[10] & ~MarkerBit, (source[10] & MarkerBit) != 0);
        source = source[ProducerBytes..];
        if (count > BatchesMax || source.Length < (count * BatchBytes) + (hasMarker ? MarkerBytes : 0))
        {
            return null;
        }
        var batches = new ProducedBatch[count];
        for (int i = 0; i < count; i++)
        {
            batches[i] = new ProducedBatch(
                BinaryPrimitives.ReadInt32BigEndian(source),
                BinaryPrimitives.ReadInt32BigEndian(source[4..]),
                BinaryPrimitives.ReadInt64BigEndian(source[8..]),
                BinaryPrimitives.ReadInt64BigEndian(source[16..]));
            source = source[BatchBytes..];
        }
        WrittenMarker? marker = null;
        if (hasMarker)
        {
            marker = new WrittenMarker(
                BinaryPrimitives.ReadInt32BigEndian(source), BinaryPrimitives.ReadInt64BigEndian(source[4..]),
                BinaryPrimitives.ReadInt64BigEndian(source[12..]));
            source = source[MarkerBytes..];
        }
        return new ProducerEntry(id, epoch, batches) { Marker = marker };
    }
}
