using System.Buffers.Binary;
using StreamHouse.Contracts.Queues;
using StreamHouse.Records;

namespace StreamHouse.Broker.Queues.Leading;

/// <summary>A copy of a batch that knows where each record lies. A few of them can then be sent without a walk over the others. Immutable.</summary>
internal sealed class DecodedBatch
{
    private readonly ReadOnlyMemory<byte> _plain;
    private readonly int[] _deltas;
    private readonly int[] _starts;

    /// <exception cref="RecordFormatException">The batch is malformed.</exception>
    public DecodedBatch(ReadOnlySpan<byte> batch, int decompressedBytesMax)
    {
        Original = batch.ToArray();
        _plain = Original.AsMemory(RecordBatchLayout.Records);
        if (View.Codec != CompressionCodec.None)
        {
            using RecordBatchReader reader = ServerReaders.UpTo(decompressedBytesMax);
            _plain = reader.Open(batch).Unread.ToArray();
        }
        (First, End) = (View.BaseOffset, View.NextOffset);
        _deltas = new int[Math.Clamp(View.RecordCount, 0, _plain.Length)];
        _starts = new int[_deltas.Length + 1];
        RecordReader records = Records;
        for (int i = 0; records.MoveNext(); i++)
        {
            _deltas[i] = (int)(records.Current.Offset - First);
            _starts[i + 1] = _plain.Length - records.Unread.Length;
        }
    }

    public byte[] Original { get; }

    public long First { get; }

    public long End { get; }

    public int Count => _deltas.Length;

    public long Bytes => Original.Length + (View.Codec == CompressionCodec.None ? 0 : _plain.Length) + (2L * sizeof(int) * Count);

    public RecordReader Records => new(View, _plain.Span);

    private RecordBatchView View => new(Original);

    public long OffsetAt(int index) => First + _deltas[index];

    /// <summary>The bytes that <see cref="Thin"/> writes.</summary>
    public int SizeOf(ReadOnlySpan<TakenRange> ranges)
    {
        int size = RecordBatchLayout.Records;
        foreach (TakenRange range in ranges)
        {
            size += BytesOf(range).Length;
        }
        return size;
    }

    /// <summary>Writes an uncompressed batch with only these records. Like a compacted one, it keeps its range of offsets.</summary>
    public void Thin(ReadOnlySpan<TakenRange> ranges, Span<byte> output)
    {
        (int size, int count) = (RecordBatchLayout.Records, 0);
        foreach (TakenRange range in ranges)
        {
            ReadOnlySpan<byte> records = BytesOf(range);
            records.CopyTo(output[size..]);
            size += records.Length;
            count += (int)(range.Last + 1 - range.First);
        }
        Original.AsSpan(0, RecordBatchLayout.Records).CopyTo(output);
        BinaryPrimitives.WriteInt32BigEndian(output[RecordBatchLayout.BatchLength..], size - RecordBatchLayout.LengthPrefixBytes);
        BinaryPrimitives.WriteInt16BigEndian(output[RecordBatchLayout.Attributes..], (short)(View.Attributes & ~RecordBatchLayout.CodecMask));
        BinaryPrimitives.WriteInt32BigEndian(output[RecordBatchLayout.RecordCount..], count);
        RecordBatchStamp.UpdateCrc(output[..size]);
    }

    private ReadOnlySpan<byte> BytesOf(TakenRange range)
    {
        int first = Count == End - First ? (int)(range.First - First) : _deltas.AsSpan().BinarySearch((int)(range.First - First));
        return _plain.Span[_starts[first].._starts[first + (int)(range.Last + 1 - range.First)]];
    }
}
