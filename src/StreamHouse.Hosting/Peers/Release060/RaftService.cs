using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using StreamHouse.Raft.Hosting;
using StreamHouse.Raft.Hosting.Identity;
using StreamHouse.Raft.Hosting.Transport;

namespace StreamHouse.Hosting.Peers.Release060;

/// <summary>Receives the streams of the peers. It reads no frame before it has accepted the greeting.</summary>
/// <param name="host">Returns the host for a new stream. Null while none runs.</param>
/// <param name="service">The name of the gRPC service.</param>
internal sealed class RaftService(Func<ITransportEvents?> host, string service) : IServiceMethodProvider<RaftService>
{
    private readonly Dictionary<(NodeId, Lane), HttpContext> _streams = [];

    public void OnServiceMethodDiscovery(ServiceMethodProviderContext<RaftService> context)
    {
        foreach (Lane lane in Enum.GetValues<Lane>())
        {
            // Such a frame is too large for a slab, so its sender does not matter.
            Method<Frame, Frame> method = PeerProtocol.MethodOf(lane, service, bytes => host()?.TryRentFrame(default, bytes));
            context.AddDuplexStreamingMethod(method, [], (_, frames, responses, call) => ReceiveAsync(lane, frames, responses, call));
        }
    }

    private static bool Pass(ITransportEvents events, NodeId from, Frame frame)
    {
        try
        {
            return frame.Rented.IsEmpty ? events.OnFrame(from, frame.Bytes) : events.OnRentedFrame(from, frame.Rented);
        }
        finally
        {
            frame.Release();
        }
    }

    private async Task ReceiveAsync(Lane lane, IAsyncStreamReader<Frame> frames, IServerStreamWriter<Frame> responses, ServerCallContext call)
    {
        Greeting greeting = PeerProtocol.FromHeaders(call.RequestHeaders)
            ?? throw new RpcException(new(StatusCode.InvalidArgument, "The headers contain no greeting of a Raft node."));
        if (host() is not { } events)
        {
            call.Status = new(StatusCode.Unavailable, "This node does not take part yet.");
            return;
        }
        if (await events.OnGreetingAsync(greeting) is { } refusal)
        {
            call.Status = PeerProtocol.ToStatus(refusal);
            return;
        }

        // A peer has one stream in each lane. That bounds the memory for frames, and ends the streams that a cut has left behind.
        HttpContext stream = call.GetHttpContext();
        lock (_streams)
        {
            _streams.GetValueOrDefault((greeting.From, lane))?.Abort();
            _streams[(greeting.From, lane)] = stream;
        }
        try
        {
            await responses.WriteAsync(new(ArraySegment<byte>.Empty));
            bool isPeer = true;
            while (isPeer && await frames.MoveNext(CancellationToken.None))
            {
                isPeer = Pass(events, greeting.From, frames.Current);
            }
        }
        catch (InvalidDataException e)
        {
            call.Status = new(StatusCode.InvalidArgument, e.Message);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The peer is gone, or has opened a new stream.
        }
        finally
        {
            lock (_streams)
            {
                if (_streams.GetValueOrDefault((greeting.From, lane)) == stream)
                {
                    _streams.Remove((greeting.From, lane));
                }
            }
        }
    }
}
