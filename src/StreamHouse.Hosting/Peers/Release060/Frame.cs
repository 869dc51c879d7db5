using System.Buffers;
using Grpc.Core;
using StreamHouse.Raft.Hosting.Pooling;
using StreamHouse.Raft.Hosting.Transport;

namespace StreamHouse.Hosting.Peers.Release060;

/// <summary>One gRPC message: the encoded messages of many groups.</summary>
internal sealed record Frame(ArraySegment<byte> Bytes)
{
    /// <summary>Of a frame that is sent: the pieces that follow <see cref="Bytes"/>.</summary>
    public ArraySegment<byte>[] Rest { get; init; } = [];

    /// <summary>Of a received frame: its memory in an <see cref="EntryPool"/>, in place of <see cref="Bytes"/>.</summary>
    public ReadOnlyMemory<byte> Rented { get; init; }

    /// <summary>Takes the pieces of an <see cref="OutgoingFrame"/>, without its length.</summary>
    public static Frame Of(List<ArraySegment<byte>> pieces) => new(pieces[0][LinkQueue.LengthBytes..]) { Rest = [.. pieces[1..]] };

    /// <summary>Copies a received frame into pooled memory. The receiver must <see cref="Release"/> it.</summary>
    /// <param name="context">Has the frame.</param>
    /// <param name="rent">Gives the memory for a very large frame. The runtime's pool would keep such an array for each thread.</param>
    public static Frame Read(DeserializationContext context, Func<int, Memory<byte>?>? rent)
    {
        if (context.PayloadLength > LinkQueue.BufferedBytesMax && rent?.Invoke(context.PayloadLength) is { } rented)
        {
            context.PayloadAsReadOnlySequence().CopyTo(rented.Span);
            return new(ArraySegment<byte>.Empty) { Rented = rented };
        }
        byte[] bytes = ArrayPool<byte>.Shared.Rent(context.PayloadLength);
        context.PayloadAsReadOnlySequence().CopyTo(bytes);
        return new(new ArraySegment<byte>(bytes, 0, context.PayloadLength));
    }

    public void Write(SerializationContext context)
    {
        int length = Bytes.Count;
        foreach (ArraySegment<byte> piece in Rest)
        {
            length += piece.Count;
        }
        context.SetPayloadLength(length);
        IBufferWriter<byte> target = context.GetBufferWriter();
        target.Write(Bytes);
        foreach (ArraySegment<byte> piece in Rest)
        {
            target.Write(piece);
        }
        context.Complete();
    }

    /// <summary>Returns the memory of a received frame.</summary>
    public void Release()
    {
        if (EntrySlab.Of(Rented) is { } slab)
        {
            slab.Release();
        }
        else
        {
            ArrayPool<byte>.Shared.Return(Bytes.Array!);
        }
    }
}
