using System.Buffers.Binary;
using StreamHouse.Kafka;

namespace StreamHouse.FrontEnds.Kafka.Frames;

/// <summary>
/// Copies a Produce that is too large for the memory while it arrives, and leaves out the batches that do not fit. franz-go and Sarama send up to
/// 100 MiB by default, and would repeat a request for ever that is refused as a whole. Not thread-safe.
/// </summary>
/// <remarks>A batch that may fit into the next request becomes null. One that never fits becomes empty.</remarks>
/// <param name="frameBytes">The size of the request, without its prefix.</param>
/// <param name="output">Gets the copy. The bytes behind the copy's end stay as they are.</param>
internal sealed class ProduceCutter(int frameBytes, Memory<byte> output)
{
    /// <summary>The fields between two batches are read in parts of at most this size.</summary>
    private const int PartBytesMax = 4096;

    private const short TransactionalVersionMin = 3;
    private const short FlexibleVersionMin = 9;
    private const short TopicIdVersionMin = 13;

    private Part _next = Part.Head;
    private short _version;
    private int _topics;
    private int _partitions;
    private int _batchBytes;
    private bool _keepsBatch;
    private int _written;

    private enum Part
    {
        Head,
        Topic,
        Partition,
        PartitionEnd,
        TopicEnd,
        RequestEnd,
        Rest,
    }

    /// <summary>The bytes of the request that it has taken.</summary>
    public int Taken { get; private set; }

    public bool IsDone => _next == Part.Rest && Taken == frameBytes;

    private bool IsFlexible => _version >= FlexibleVersionMin;

    // The rest is for the fields around the batches.
    private int BatchesEnd => output.Length / 8 * 7;

    /// <summary>Takes the next bytes of the request. Returns how many. The caller passes the others again, with further ones.</summary>
    /// <exception cref="KafkaFormatException">The bytes are not a valid request.</exception>
    /// <exception cref="FrameException">Not even the fields around the batches fit.</exception>
    public int Take(ReadOnlySpan<byte> received)
    {
        int before = Taken;
        while (!IsDone)
        {
            int left = frameBytes - Taken;
            ReadOnlySpan<byte> bytes = received[(Taken - before)..];
            bytes = bytes[..Math.Min(bytes.Length, left)];
            bool isPassing = _batchBytes > 0 || _next == Part.Rest;
            if (bytes.Length < (isPassing ? 1 : Math.Min(left, PartBytesMax)))
            {
                break;
            }
            Taken += _batchBytes > 0 ? TakeBatch(bytes) : isPassing ? bytes.Length : TakePart(bytes[..Math.Min(left, PartBytesMax)]);
        }
        return Taken - before;
    }

    private int TakeBatch(ReadOnlySpan<byte> bytes)
    {
        int count = Math.Min(bytes.Length, _batchBytes);
        Write(_keepsBatch ? bytes[..count] : []);
        _batchBytes -= count;
        return count;
    }

    private int TakePart(ReadOnlySpan<byte> bytes)
    {
        if (_next == Part.Partition)
        {
            _next = Part.PartitionEnd;
            return TakePartition(bytes);
        }
        KafkaReader reader = new(bytes);
        if (IsFlexible && _next is Part.PartitionEnd or Part.TopicEnd or Part.RequestEnd)
        {
            reader.SkipTaggedFields();
        }
        _topics = _next == Part.Head ? ReadHead(ref reader) : _topics;
        _partitions = _next == Part.Topic ? ReadTopic(ref reader) : _partitions;
        _next = _next switch
        {
            Part.Head or Part.TopicEnd => _topics-- > 0 ? Part.Topic : Part.RequestEnd,
            Part.Topic or Part.PartitionEnd => _partitions-- > 0 ? Part.Partition : Part.TopicEnd,
            _ => Part.Rest,
        };
        Write(bytes[..reader.Position]);
        return reader.Position;
    }

    private int ReadHead(ref KafkaReader reader)
    {
        _version = RequestHeader.Read(ref reader).ApiVersion;
        if (_version >= TransactionalVersionMin)
        {
            reader.ReadNullableStringBytes(IsFlexible, out _);
        }
        reader.Take(sizeof(short) + sizeof(int));
        return ReadLength(ref reader);
    }

    private int ReadTopic(ref KafkaReader reader)
    {
        _ = _version >= TopicIdVersionMin ? reader.Take(16) : reader.ReadStringBytes(IsFlexible);
        return ReadLength(ref reader);
    }

    private int TakePartition(ReadOnlySpan<byte> bytes)
    {
        KafkaReader reader = new(bytes);
        reader.ReadInt32();
        _batchBytes = ReadLength(ref reader);
        if (_batchBytes > frameBytes - Taken - reader.Position)
        {
            throw new KafkaFormatException($"A batch of {_batchBytes} bytes cannot fit into the rest of its request.");
        }
        bool canFit = _batchBytes <= BatchesEnd - (2 * PartBytesMax);
        _keepsBatch = canFit && _batchBytes <= BatchesEnd - _written;
        Write(bytes[..(_keepsBatch ? reader.Position : sizeof(int))]);
        if (!_keepsBatch)
        {
            WriteLength(canFit ? -1 : 0);
        }
        return reader.Position;
    }

    // Null counts as 0.
    private int ReadLength(ref KafkaReader reader) =>
        (int)Math.Clamp(IsFlexible ? reader.ReadUnsignedVarint() - 1L : reader.ReadInt32(), 0, int.MaxValue);

    private void WriteLength(int length)
    {
        Span<byte> field = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(field, IsFlexible ? length + 1 : length);
        Write(IsFlexible ? field[^1..] : field);
    }

    private void Write(ReadOnlySpan<byte> bytes)
    {
        if (!bytes.TryCopyTo(output.Span[_written..]))
        {
            throw new FrameException($"The client sent a Produce of {frameBytes} bytes with too many partitions. Raise Kafka:WholeRequestBytesMax.");
        }
        _written += bytes.Length;
    }
}
