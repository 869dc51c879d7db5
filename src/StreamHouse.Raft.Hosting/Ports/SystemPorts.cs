using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using StreamHouse.Raft.Hosting.Identity;
using StreamHouse.Raft.Hosting.Links;
using StreamHouse.Raft.Hosting.Loops;
using StreamHouse.Raft.Hosting.Transport;

namespace StreamHouse.Raft.Hosting.Ports;

/// <summary>Real threads, the system's clock, links, and a port of the host's own.</summary>
/// <param name="access">Proves the nodes to each other. Null if they need no proof.</param>
internal class SystemPorts(PeerAccess? access = null) : IHostPorts
{
    private readonly PeerAccess _access = access ?? new(LinkTrust.Everybody);

    public TimeProvider Clock => TimeProvider.System;

    public void FillRandom(Span<byte> bytes) => RandomNumberGenerator.Fill(bytes);

    public virtual IHostLoop CreateLoop(HostLoopKind kind, Func<TimeSpan> step) =>
        new ThreadLoop($"raft {kind.ToString().ToLowerInvariant()}", step);

    public IPeerLink CreateLink(EndPoint address, Lane lane, Greeting greeting, ITransportEvents events) =>
        new PeerLink(address, lane, greeting, events, _access);

    public virtual async Task<IAsyncDisposable> ListenAsync(RaftHostOptions options, ITransportEvents events, CancellationToken ct)
    {
        LinkPort port = new(_access.Trust);
        int frameBytesMax = LinkQueue.FrameBytesMax(Math.Max(options.EntryBytesMax, options.SnapshotBytesMax));
        IncomingLinks links = new(port, _access.Service, events, frameBytesMax) { OnDisposed = port.Dispose };
        try
        {
            port.Start(options.Listen);
            return links;
        }
        catch (SocketException e)
        {
            await links.DisposeAsync();
            throw new IOException($"The address {options.Listen} cannot be bound: {e.Message}", e);
        }
    }
}
