using System.Buffers;
using Grpc.Core;
using StreamHouse.Contracts.Buffers;
using StreamHouse.FrontEnds.Grpc;
using StreamHouse.Rpc.Peer.V1;
using StreamHouse.Rpc.Wire;

namespace StreamHouse.Hosting.Peers;

/// <summary>A batch from another server, in the engine's memory. Disposing of it releases one buffer reference. The engine has another.</summary>
/// <param name="Message">The request without its batch.</param>
/// <param name="Batch">The batch.</param>
internal sealed record IncomingAppend(AppendRequest Message, BufferSlice Batch) : IDisposable
{
    /// <summary>Creates the codec. It copies a received request once, to a buffer of the engine.</summary>
    public static Marshaller<IncomingAppend> CodecOf(BufferPool buffers) =>
        new(
            static (_, _) => throw new NotSupportedException("Only senders encode requests."),
            context => UnclaimedRequest.Hold(Read(context, buffers)));

    /// <inheritdoc/>
    public void Dispose() => Batch.Owner.Release();

    private static IncomingAppend Read(DeserializationContext context, BufferPool buffers)
    {
        SharedBuffer buffer = buffers.Rent(context.PayloadLength);
        try
        {
            BufferSlice encoded = new(buffer, 0, context.PayloadLength);
            context.PayloadAsReadOnlySequence().CopyTo(encoded.Span);
            AppendRequest message = new();
            Range batch = LargeField.MergeOthers(message, AppendRequest.BatchFieldNumber, encoded.Span)
                ?? throw new MalformedMessageException("The request has no batch.");
            return new IncomingAppend(message, encoded.Slice(batch.Start.Value, batch.End.Value - batch.Start.Value));
        }
        catch
        {
            buffer.Release();
            throw;
        }
    }
}
