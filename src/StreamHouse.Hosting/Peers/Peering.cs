using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using StreamHouse.Hosting.Peers.Calling;
using StreamHouse.Hosting.Peers.Release060;
using StreamHouse.Raft.Hosting;
using StreamHouse.Raft.Hosting.Links;
using StreamHouse.Raft.Hosting.Loops;
using StreamHouse.Raft.Hosting.Ports;
using StreamHouse.Raft.Hosting.Transport;
using StreamHouse.Replication.Ports;
using StreamHouse.Replication.Recordings;
using StreamHouse.Services.Listening;
using StreamHouse.Threads;

namespace StreamHouse.Hosting.Peers;

/// <summary>A server's peer port, and its links to the peer ports of the others (docs/internals/links.md). Thread-safe.</summary>
internal sealed class Peering : IAsyncDisposable
{
    /// <summary>A larger frame of Raft ends its link.</summary>
    public static readonly int FrameBytesMax = LinkQueue.FrameBytesMax(Recorder.EntryBytesMax);

    private readonly LinkPort _port;
    private readonly NodeLinks _links;

    /// <param name="tls">Proves the servers to each other.</param>
    /// <param name="olderSecret">Returns the secret that servers of 0.6.0 use.</param>
    /// <param name="logs">The server's log.</param>
    public Peering(PeerTls tls, Func<string> olderSecret, ILoggerFactory logs)
    {
        (Tls, _port, _links) = (tls, new(tls), new(tls));
        IncomingCalls calls = new(Answer);
        _port.Services[LinkService.Calls] = calls.ServeAsync;
        _port.Services[LinkService.Watch] = LinkWatch.ServeAsync;
        Older = new(tls, olderSecret, _links, new(_port, calls, Answer), logs);
        _port.Protocols.Add(SslApplicationProtocol.Http2, tls => Grpc.ServeAsync(tls, tls.Socket.Break, tls.Socket.Local, tls.Socket.Remote));
    }

    public PeerTls Tls { get; }

    public OlderServers Older { get; }

    /// <summary>Calls the other servers.</summary>
    public INodeLinks Links => Older.Links;

    /// <summary>The decrypted connections for the engine's gRPC. That starts later than the port.</summary>
    public StreamConnections Grpc { get; } = new();

    /// <summary>Answers the calls for the node. Null while none runs.</summary>
    public INodeService? Service { get; set; }

    /// <summary>Answers the calls for the engine. Null while none runs.</summary>
    public CallHandler? Engine { get; set; }

    /// <summary>The bound port. 0 before <see cref="Listen"/>.</summary>
    public int Port { get; private set; }

    /// <exception cref="Services.Starting.StartupException">The address cannot be bound.</exception>
    public void Listen(IPEndPoint address)
    {
        try
        {
            Port = (Grpc.Address = _port.Start(address)).Port;
        }
        catch (SocketException e)
        {
            throw BindFailures.Explain(PeerOptions.PortName, PeerOptions.PortFlag, address, e);
        }
    }

    /// <summary>Creates the ports of a Raft host whose links arrive here.</summary>
    public IHostPorts CreateRaftPorts(LinkService service, long queueBytesMax = LinkQueue.BytesMax) =>
        new RaftPorts(this, service, new(Tls, service) { QueueBytesMax = queueBytesMax, Other = Older.StreamsOf(service, queueBytesMax) });

    public ValueTask DisposeAsync()
    {
        _port.Dispose();
        _links.Dispose();
        return Older.DisposeAsync();
    }

    private static TimeSpan Syncing(Func<TimeSpan> step) => SharedThread.Run(ThreadRole.Syncing, static own => own(), step);

    private Task<RentedBytes>? Answer(string call, ReadOnlyMemory<byte> request, CancellationToken ct) =>
        call is TransactionCalls.Claim or TransactionCalls.Marker ? Engine?.Invoke(call, request, ct) : Service?.AnswerAsync(call, request, ct);

    private sealed class RaftPorts(Peering peering, LinkService service, PeerAccess access) : SystemPorts(access)
    {
        // The thread that applies a batch also sends its acknowledgement.
        public override IHostLoop CreateLoop(HostLoopKind kind, Func<TimeSpan> step) =>
            base.CreateLoop(kind, kind == HostLoopKind.Groups && service == LinkService.Replicas ? () => Syncing(step) : step);

        public override Task<IAsyncDisposable> ListenAsync(RaftHostOptions options, ITransportEvents events, CancellationToken ct) =>
            Task.FromResult<IAsyncDisposable>(
                new IncomingLinks(peering._port, service, events, FrameBytesMax) { OnDisposed = peering.Older.Serve(service, events) });
    }
}
