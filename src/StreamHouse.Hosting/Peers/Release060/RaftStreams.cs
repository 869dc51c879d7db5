using System.Net;
using System.Runtime.InteropServices;
using Grpc.Core;
using Grpc.Net.Client;
using StreamHouse.Raft.Hosting.Identity;
using StreamHouse.Raft.Hosting.Transport;

namespace StreamHouse.Hosting.Peers.Release060;

/// <summary>Sends the frames of one Raft host over gRPC.</summary>
internal sealed class RaftStreams(OlderServers older, string service, long queueBytesMax)
{
    private static readonly TimeSpan AcceptTimeout = TimeSpan.FromSeconds(5);

    /// <summary>See <see cref="OtherStream"/>.</summary>
    public async Task<Refusal?> RunAsync(EndPoint address, Lane lane, Greeting greeting, Action<LinkQueue> open, CancellationToken ct)
    {
        try
        {
            await (older.Exist ? SendAsync(address, lane, greeting, open, ct) : Task.CompletedTask);
            return null;
        }
        catch (Exception e) when (e is RpcException or IOException or OperationCanceledException or InvalidOperationException)
        {
            return e is RpcException failure ? PeerProtocol.FromStatus(failure.Status) : null;
        }
    }

    private async Task SendAsync(EndPoint address, Lane lane, Greeting greeting, Action<LinkQueue> open, CancellationToken ct)
    {
        using var session = CancellationTokenSource.CreateLinkedTokenSource(ct);
        session.CancelAfter(AcceptTimeout);
        string host = address is DnsEndPoint name ? PeerAddresses.Join(name.Host, name.Port) : $"{address}";
        using var channel = GrpcChannel.ForAddress(
            $"http://{host}", new() { HttpClient = new(older.CreateHandler()) { Timeout = Timeout.InfiniteTimeSpan }, DisposeHttpClient = true });
        Metadata headers = [.. PeerProtocol.ToHeaders(greeting), new(ClusterSecret.Header, older.Proof)];
        using AsyncDuplexStreamingCall<Frame, Frame> call = channel.CreateCallInvoker().AsyncDuplexStreamingCall(
            PeerProtocol.MethodOf(lane, service), null, new CallOptions(headers, cancellationToken: session.Token));
        if (await call.ResponseStream.MoveNext(CancellationToken.None))
        {
            session.CancelAfter(Timeout.InfiniteTimeSpan);
            open(new(queueBytesMax, SendFrameAsync, pieces => call.RequestStream.WriteAsync(Frame.Of(pieces), CancellationToken.None), call.Dispose));
            await call.ResponseStream.MoveNext(CancellationToken.None);
        }

        ValueTask SendFrameAsync(ReadOnlyMemory<byte> frame)
        {
            MemoryMarshal.TryGetArray(frame[LinkQueue.LengthBytes..], out ArraySegment<byte> bytes);
            return new(call.RequestStream.WriteAsync(new(bytes), CancellationToken.None));
        }
    }
}
