using System.Net;
using Microsoft.AspNetCore.Builder;
using StreamHouse.Raft.Hosting;
using StreamHouse.Raft.Hosting.Identity;
using StreamHouse.Raft.Hosting.Transport;

namespace StreamHouse.Raft.Tests.Hosting;

/// <summary>A real web server that takes only gRPC, like the peer port of an older node.</summary>
[Full]
public sealed class OlderPortTests : ITransportEvents
{
    private readonly TaskCompletionSource _accepted = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Kestrel takes a hello for the first line of HTTP/1.1, and answers only after a line feed. Node 10 has one in its id.
    [Theory]
    [InlineData(2)]
    [InlineData(10)]
    public async Task Link_that_prefers_bare_tcp_reaches_an_older_node(int from)
    {
        await using WebApplication older = PeerListener.Create(new IPEndPoint(IPAddress.Loopback, 0), 1 << 20, this);
        await older.StartAsync();
        IPEndPoint address = new(IPAddress.Loopback, new Uri(older.Urls.Single()).Port);
        await using PeerLink link = new(address, Lane.Control, new("test", new NodeId(from), new NodeId(1), Guid.AllBitsSet), this)
        {
            Access = new("secret", "secret") { PlainHost = 0 },
        };

        link.Start();

        // After 30 s Kestrel ends the connection itself.
        await _accepted.Task.WaitAsync(TimeSpan.FromSeconds(25));
    }

    Task<Refusal?> ITransportEvents.OnGreetingAsync(Greeting greeting) => Task.FromResult<Refusal?>(null);

    bool ITransportEvents.OnFrame(NodeId from, ReadOnlySpan<byte> frame) => true;

    void ITransportEvents.OnFailed(Exception failure) => _accepted.TrySetException(failure);

    void ITransportEvents.OnAccepted(NodeId peer) => _accepted.TrySetResult();

    void ITransportEvents.OnRefused(NodeId peer, Refusal refusal) => throw new NotSupportedException();

    void ITransportEvents.OnPortClosed(NodeId peer) => throw new NotSupportedException();
}
