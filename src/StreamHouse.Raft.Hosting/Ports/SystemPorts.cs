using System.Net;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using StreamHouse.Raft.Hosting.Identity;
using StreamHouse.Raft.Hosting.Loops;
using StreamHouse.Raft.Hosting.Transport;

namespace StreamHouse.Raft.Hosting.Ports;

/// <summary>Real threads, the system's clock, gRPC streams, and a port of the host's own.</summary>
/// <param name="access">Proves this node to its peers. Null for clear text without a secret.</param>
internal class SystemPorts(PeerAccess? access = null) : IHostPorts
{
    public TimeProvider Clock => TimeProvider.System;

    public void FillRandom(Span<byte> bytes) => RandomNumberGenerator.Fill(bytes);

    public virtual IHostLoop CreateLoop(HostLoopKind kind, Func<TimeSpan> step) =>
        new ThreadLoop($"raft {kind.ToString().ToLowerInvariant()}", step);

    public IPeerLink CreateLink(EndPoint address, Lane lane, Greeting greeting, ITransportEvents events) =>
        new PeerLink(address, lane, greeting, events) { Access = access };

    public virtual async Task<IAsyncDisposable> ListenAsync(RaftHostOptions options, ITransportEvents events, CancellationToken ct)
    {
        int frameBytesMax = PeerProtocol.FrameBytesMax(Math.Max(options.EntryBytesMax, options.SnapshotBytesMax));
        WebApplication server = PeerListener.Create(options.Listen, frameBytesMax, events);
        OwnPort port = new(server);
        try
        {
            await server.StartAsync(ct);
            return port;
        }
        catch
        {
            await port.DisposeAsync();
            throw;
        }
    }

    private sealed class OwnPort(WebApplication server) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync()
        {
            // The streams of the peers never end by themselves, so the server must not wait for them.
            await server.StopAsync(new CancellationToken(canceled: true));
            await server.DisposeAsync();
        }
    }
}
