using System.Buffers;
using Google.Protobuf.Reflection;
using Grpc.Core;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Rpc.V1;
using StreamHouse.Rpc.Wire;

namespace StreamHouse.FrontEnds.Grpc.Producing;

/// <summary>A produce request whose batch lies in a buffer of the engine. Disposing of the request releases the buffer.</summary>
/// <param name="Message">The request without its batch.</param>
/// <param name="Batch">The encoded batch. The request owns one reference to its buffer. Null if the message contains records or nothing.</param>
/// <param name="Correlation">The id that the response of a stream repeats.</param>
internal sealed record IncomingProduce(ProduceRequest Message, BufferSlice? Batch, ulong Correlation = 0) : IDisposable
{
    // An empty record takes two bytes in a request, and about a hundred once it is decoded. A server of a fleet ends if it lacks memory.
    private const int ElementsMax = 1_000_000;
    private const int UncountedBytesMax = 2 * ElementsMax;

    /// <summary>Creates the codec for the requests of Produce.</summary>
    public static Marshaller<ProduceRequest> UnaryCodecOf(BufferPool buffers) =>
        new(static (_, _) => throw new NotSupportedException("Only clients send requests."), context => ReadUnary(context, buffers));

    /// <summary>Creates the codec for the requests of ProduceStream. It copies a received request once, to a buffer of the engine.</summary>
    public static Marshaller<IncomingProduce> CodecOf(BufferPool buffers) =>
        new(
            static (_, _) => throw new NotSupportedException("Only clients send requests."),
            context => UnclaimedRequest.Hold(Read(context, buffers)));

    /// <summary>Copies the batch of a received message to a buffer of the engine.</summary>
    public static IncomingProduce Copy(ProduceRequest message, BufferPool buffers)
    {
        if (message.PayloadCase != ProduceRequest.PayloadOneofCase.Batch)
        {
            return new IncomingProduce(message, null);
        }
        SharedBuffer buffer = buffers.Rent(message.Batch.Length);
        message.Batch.Span.CopyTo(buffer.Span);
        return new IncomingProduce(message, new BufferSlice(buffer, 0, message.Batch.Length));
    }

    /// <summary>Decodes a request of ProduceStream. Its batch stays in place, and gets a reference of its own.</summary>
    public static IncomingProduce Decode(BufferSlice encoded)
    {
        if (encoded.Length > UncountedBytesMax)
        {
            ThrowIfTooMany(ProduceStreamRequest.Descriptor, encoded.Span);
        }
        ProduceStreamRequest envelope = new();
        ProduceRequest message = new();
        BufferSlice? batch = null;
        if (LargeField.MergeOthers(envelope, ProduceStreamRequest.RequestFieldNumber, encoded.Span) is { } request)
        {
            encoded = encoded.Slice(request.Start.Value, request.End.Value - request.Start.Value);
            batch = LargeField.MergeOthers(message, ProduceRequest.BatchFieldNumber, encoded.Span) is { } bytes
                ? encoded.Slice(bytes.Start.Value, bytes.End.Value - bytes.Start.Value) : null;
        }
        batch?.Owner.Retain();
        return new IncomingProduce(message, batch, envelope.Correlation);
    }

    /// <inheritdoc/>
    public void Dispose() => Batch?.Owner.Release();

    private static void ThrowIfTooMany(MessageDescriptor type, ReadOnlySpan<byte> encoded)
    {
        if (LargeField.CountElements(type, encoded) > ElementsMax)
        {
            throw new RpcException(
                new Status(StatusCode.ResourceExhausted, $"The request has more than {ElementsMax} records and headers. Send fewer at once."));
        }
    }

    private static ProduceRequest ReadUnary(DeserializationContext context, BufferPool buffers)
    {
        ReadOnlySequence<byte> payload = context.PayloadAsReadOnlySequence();
        if (context.PayloadLength > UncountedBytesMax)
        {
            SharedBuffer buffer = buffers.Rent(context.PayloadLength);
            try
            {
                payload.CopyTo(buffer.Span);
                ThrowIfTooMany(ProduceRequest.Descriptor, buffer.Span[..context.PayloadLength]);
            }
            finally
            {
                buffer.Release();
            }
        }
        return ProduceRequest.Parser.ParseFrom(payload);
    }

    private static IncomingProduce Read(DeserializationContext context, BufferPool buffers)
    {
        BufferSlice encoded = new(buffers.Rent(context.PayloadLength), 0, context.PayloadLength);
        try
        {
            context.PayloadAsReadOnlySequence().CopyTo(encoded.Span);
            return Decode(encoded);
        }
        finally
        {
            encoded.Owner.Release();
        }
    }
}
