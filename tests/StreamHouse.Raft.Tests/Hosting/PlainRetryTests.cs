using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Builder;
using StreamHouse.Raft.Hosting;
using StreamHouse.Raft.Hosting.Identity;
using StreamHouse.Raft.Hosting.Transport;

namespace StreamHouse.Raft.Tests.Hosting;

/// <summary>A link to a port on loopback that refuses hellos, and passes gRPC on to a real listener.</summary>
public sealed class PlainRetryTests : ITransportEvents
{
    private readonly TaskCompletionSource _accepted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentQueue<string> _beginnings = [];

    [Theory]
    [InlineData(1, "SHRP,PRI ,SHRP")]
    [InlineData(int.MaxValue, "SHRP,PRI ,SHRP,PRI ")]
    public async Task Link_stays_on_grpc_only_if_a_node_that_accepts_it_refuses_the_hello_again(int refusals, string beginnings)
    {
        using CancellationTokenSource stop = new(Eventually.Limit);
        await using WebApplication grpc = PeerListener.Create(new IPEndPoint(IPAddress.Loopback, 0), 1 << 20, this);
        await grpc.StartAsync(stop.Token);
        using TcpListener port = new(IPAddress.Loopback, 0);
        port.Start();
        Task serving = ServeAsync(port, new Uri(grpc.Urls.Single()).Port, refusals, stop.Token);
        await using PeerLink link = new(port.LocalEndpoint, Lane.Control, new("test", new NodeId(1), new NodeId(2), Guid.AllBitsSet), this)
        {
            Access = new("secret", "secret") { PlainHost = 0 },
        };

        link.Start();
        await _accepted.Task.WaitAsync(stop.Token);

        string.Join(',', _beginnings).ShouldBe(beginnings);
        await stop.CancelAsync();
        await serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    Task<Refusal?> ITransportEvents.OnGreetingAsync(Greeting greeting) => Task.FromResult<Refusal?>(null);

    bool ITransportEvents.OnFrame(NodeId from, ReadOnlySpan<byte> frame) => true;

    void ITransportEvents.OnFailed(Exception failure) => _accepted.TrySetException(failure);

    void ITransportEvents.OnAccepted(NodeId peer) => _accepted.TrySetResult();

    void ITransportEvents.OnRefused(NodeId peer, Refusal refusal) => throw new NotSupportedException();

    void ITransportEvents.OnPortClosed(NodeId peer) => _accepted.TrySetCanceled();

    private async Task ServeAsync(TcpListener port, int grpcPort, int refusals, CancellationToken ct)
    {
        while (true)
        {
            _ = AnswerAsync(await port.AcceptSocketAsync(ct), grpcPort, refusals, ct);
        }
    }

    private async Task AnswerAsync(Socket socket, int grpcPort, int refusals, CancellationToken ct)
    {
        await using NetworkStream link = new(socket, ownsSocket: true);
        byte[] first = new byte[1000];
        int bytes = await link.ReadAtLeastAsync(first, 4, throwOnEndOfStream: false, ct);
        if (bytes == 0)
        {
            return;
        }
        _beginnings.Enqueue(Encoding.ASCII.GetString(first, 0, 4));
        if (!first.AsSpan().StartsWith(PlainStreams.Magic))
        {
            using TcpClient listener = new();
            await listener.ConnectAsync(IPAddress.Loopback, grpcPort, ct);
            NetworkStream inner = listener.GetStream();
            await inner.WriteAsync(first.AsMemory(0, bytes), ct);
            await Task.WhenAny(link.CopyToAsync(inner, ct), inner.CopyToAsync(link, ct));
        }
        else if (_beginnings.Count(static beginning => beginning == "SHRP") > refusals)
        {
            await link.WriteAsync(new[] { PlainStreams.Accepted }, ct);
            await link.CopyToAsync(Stream.Null, ct);
        }
    }
}
