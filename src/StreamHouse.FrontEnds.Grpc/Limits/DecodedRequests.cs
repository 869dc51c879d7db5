using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using StreamHouse.Contracts;
using StreamHouse.Rpc.V1;
using StreamHouse.Rpc.Wire;

namespace StreamHouse.FrontEnds.Grpc.Limits;

/// <summary>Limits the memory of decoded requests that wait, for example for the metadata. Their sizes are estimates.</summary>
internal sealed class DecodedRequests(GrpcOptions options) : Interceptor
{
    // An empty message takes two bytes in a request, and about a hundred once it is decoded.
    private const int ElementBytes = 100;

    // Smaller requests are never refused, so that heartbeats and health checks get through.
    private const int SmallBytes = 32 * 1024;

    private long _bytes;

    /// <summary>The bytes that are counted now.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Counts a produce request until the result is disposed.</summary>
    /// <param name="request">The request.</param>
    /// <param name="batchBytes">The size of its batch, if that is not in the message.</param>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.Overloaded"/>.</exception>
    public Held Hold(ProduceRequest request, int batchBytes = 0) => Hold(
        batchBytes + request.CalculateSize() + (ElementBytes * (request.Records?.Records.Sum(static r => 1L + r.Headers.Count) ?? 0)));

    /// <inheritdoc/>
    public override async Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
    {
        // The engine counts the records of a produce request.
        using Held held = request is ProduceRequest ? default : Hold(Estimate(request));
        return await continuation(request, context);
    }

    // Short requests are not counted, because they cannot decode to more than SmallBytes.
    private static long Estimate(object request) =>
        request is IMessage message && message.CalculateSize() is > SmallBytes / ElementBytes and var bytes
            ? bytes + ((long)ElementBytes * LargeField.CountElements(message.Descriptor, message.ToByteArray()))
            : 0;

    private Held Hold(long bytes)
    {
        if (bytes <= SmallBytes)
        {
            return default;
        }

        // Admit a request of any size if no other request is counted.
        long after = Interlocked.Add(ref _bytes, bytes);
        if (after > options.RequestsBytesMax && after > bytes)
        {
            Interlocked.Add(ref _bytes, -bytes);
            throw new BrokerException(BrokerErrorCode.Overloaded, "Other requests use up the memory (Grpc:RequestsBytesMax). Try again shortly.");
        }
        return new Held(this, bytes);
    }

    /// <summary>The bytes of one request.</summary>
    internal readonly struct Held(DecodedRequests? owner, long bytes) : IDisposable
    {
        public void Dispose()
        {
            if (owner is not null)
            {
                Interlocked.Add(ref owner._bytes, -bytes);
            }
        }
    }
}
