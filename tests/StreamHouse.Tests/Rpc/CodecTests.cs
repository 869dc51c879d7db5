using System.Buffers;
using Google.Protobuf;
using Grpc.Core;
using StreamHouse.Contracts.Buffers;
using StreamHouse.FrontEnds.Grpc.Consuming;
using StreamHouse.FrontEnds.Grpc.Producing;
using StreamHouse.Rpc.V1;
using StreamHouse.Rpc.Wire;

namespace StreamHouse.Tests.Rpc;

/// <summary>Compares the codecs of large messages with Google.Protobuf, and checks that no buffer is lost.</summary>
public sealed class CodecTests
{
    private const int Rounds = 2000;

    private readonly RandomMessages _random = new(20261);

    // Drops returned buffers at once, so that its size is that of the rented ones.
    private readonly BufferPool _buffers = new(0);

    [Fact]
    public void Produce_requests_are_read_as_protobuf_reads_them()
    {
        for (int i = 0; i < Rounds; i++)
        {
            ProduceStreamRequest expected = _random.ProduceStreamRequest();

            using (IncomingProduce read = Read(expected.ToByteArray()))
            {
                ByteString? batch = read.Batch is { } slice ? ByteString.CopyFrom(slice.Span) : null;
                ProduceRequest message = read.Message.Clone();
                if (batch is not null)
                {
                    message.Batch = batch;
                }
                read.Correlation.ShouldBe(expected.Correlation);
                message.ShouldBe(expected.Request ?? new ProduceRequest());
                (_buffers.Bytes > 0).ShouldBe(batch is not null, "Only a request with a batch keeps its buffer.");
            }
            _buffers.Bytes.ShouldBe(0);
        }
    }

    [Fact]
    public void Unknown_fields_are_skipped_and_the_last_batch_wins()
    {
        byte[] early = new ProduceRequest { Topic = "early", Partition = 1, Batch = ByteString.CopyFromUtf8("lost") }.ToByteArray();
        byte[] late = new ProduceRequest { Partition = 2, Batch = ByteString.CopyFromUtf8("kept") }.ToByteArray();
        byte[] unknown = [0xA0, 0x06, 0x7F, 0xA2, 0x06, 0x02, 1, 2, 0xA5, 0x06, 1, 2, 3, 4, 0xA1, 0x06, 1, 2, 3, 4, 5, 6, 7, 8];
        byte[] encoded = [.. early, .. unknown, .. late];
        ProduceRequest message = new();

        Range? batch = LargeField.MergeOthers(message, ProduceRequest.BatchFieldNumber, encoded);

        encoded[batch!.Value].ShouldBe("kept"u8.ToArray());
        (message.Topic, message.Partition, message.PayloadCase).ShouldBe(("early", 2, ProduceRequest.PayloadOneofCase.None));
    }

    [Fact]
    public void Responses_with_batches_are_written_as_protobuf_reads_them()
    {
        Marshaller<WithBatches<SubscribeResponse>> codec = WithBatches<SubscribeResponse>.CodecOf(SubscribeResponse.BatchesFieldNumber);
        for (int i = 0; i < Rounds; i++)
        {
            SubscribeResponse message = new()
            {
                Partition = (int)_random.Number(), NextOffset = _random.Number(), Error = _random.Next(3) == 0 ? _random.ErrorDetail() : null,
            };
            List<BufferSlice> slices = [.. Enumerable.Range(0, _random.Next(4)).Select(_ => SliceOf(_random.Bytes()))];
            Output output = new();

            codec.ContextualSerializer(new WithBatches<SubscribeResponse>(message, new(slices, [], 0)), output);

            message.Batches = ByteString.CopyFrom([.. slices.SelectMany(s => s.Span.ToArray())]);
            SubscribeResponse.Parser.ParseFrom(output.Written).ShouldBe(message);
            output.Written.Length.ShouldBe(output.Announced);
        }
    }

    [Full]
    [Fact]
    public void Random_and_damaged_bytes_are_read_or_refused_without_losing_a_buffer()
    {
        int refused = 0;
        for (int i = 0; i < (Tier.IsLong ? 50_000 : 15_000); i++)
        {
            byte[] bytes = _random.ProduceStreamRequest().ToByteArray();
            switch (_random.Next(4))
            {
                case 0 when bytes.Length > 0:
                    bytes[_random.Next(bytes.Length)] ^= (byte)(1 << _random.Next(8));
                    break;
                case 1:
                    bytes = bytes[.._random.Next(bytes.Length + 1)];
                    break;
                case 2:
                    _random.Fill(bytes = new byte[_random.Next(64)]);
                    break;
                default:
                    int at = _random.Next(bytes.Length + 1);
                    bytes = [.. bytes[..at], .. _random.Bytes().Span, .. bytes[at..]];
                    break;
            }
            try
            {
                Read(bytes).Dispose();
            }
            catch (MalformedMessageException)
            {
                refused++;
            }
            _buffers.Bytes.ShouldBe(0);
        }
        refused.ShouldBeGreaterThan(1000); // The random input must reach the error paths.
    }

    [Theory]
    [InlineData(new byte[] { 0x08 })] // ends after a tag
    [InlineData(new byte[] { 0x08, 0x80 })] // ends inside a number
    [InlineData(new byte[] { 0x08, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0x01 })] // eleven bytes
    [InlineData(new byte[] { 0x12, 0x05, 0x01 })] // length exceeds the input
    [InlineData(new byte[] { 0x12, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0x01 })] // length is 2^64-1
    [InlineData(new byte[] { 0x00, 0x00 })] // field 0
    [InlineData(new byte[] { 0x0B, 0x0C })] // a group
    [InlineData(new byte[] { 0xA5, 0x06, 0x01 })] // ends inside a fixed32
    [InlineData(new byte[] { 0x12, 0x03, 0x0A, 0x01, 0xFF })] // a topic that is not UTF-8
    [InlineData(new byte[] { 0x12, 0x03, 0x72, 0x01, 0xFF })] // malformed records
    public void Broken_messages_are_refused(byte[] bytes) => Should.Throw<MalformedMessageException>(() => Read(bytes));

    private IncomingProduce Read(byte[] encoded) => IncomingProduce.CodecOf(_buffers).ContextualDeserializer(new Input(encoded));

    private static BufferSlice SliceOf(ReadOnlyMemory<byte> bytes)
    {
        SharedBuffer buffer = new BufferPool(0).Rent(bytes.Length + 1);
        bytes.Span.CopyTo(buffer.Span[1..]);
        return new BufferSlice(buffer, 1, bytes.Length);
    }

    private sealed class Input(byte[] encoded) : DeserializationContext
    {
        public override int PayloadLength => encoded.Length;

        public override byte[] PayloadAsNewBuffer() => throw new InvalidOperationException("This copies.");

        public override ReadOnlySequence<byte> PayloadAsReadOnlySequence() => new(encoded);
    }

    private sealed class Output : SerializationContext
    {
        private readonly ArrayBufferWriter<byte> _writer = new();

        public int Announced { get; private set; }

        public byte[] Written => _writer.WrittenSpan.ToArray();

        public override void SetPayloadLength(int payloadLength) => Announced = payloadLength;

        public override IBufferWriter<byte> GetBufferWriter() => _writer;

        public override void Complete()
        {
        }
    }
}
