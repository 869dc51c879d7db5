using System.Net.Security;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Raft.Hosting.Links;
using StreamHouse.Raft.Hosting.Transport;
using StreamHouse.Replication.Ports;
using StreamHouse.Replication.Rosters;
using StreamHouse.Services.Listening;

namespace StreamHouse.Hosting.Peers.Release060;

/// <summary>Talks to the servers of 0.6.0, which know no links. It sends and accepts their proof only while one of them exists. Thread-safe.</summary>
internal sealed class OlderServers : IAsyncDisposable
{
    private readonly PeerTls _tls;
    private readonly Func<string> _secret;
    private readonly HttpCalls _calls;
    private readonly NodePort _port;

    /// <param name="tls">Tells whether those servers use TLS.</param>
    /// <param name="secret">Returns their secret.</param>
    /// <param name="links">Calls all other servers.</param>
    /// <param name="port">The peer port, before its start.</param>
    /// <param name="logs">The server's log.</param>
    public OlderServers(PeerTls tls, Func<string> secret, INodeLinks links, PortSplitter port, ILoggerFactory logs)
    {
        (_tls, _secret) = (tls, secret);
        (_calls, _port) = (new(links, this), new(this, port, logs));
        port.PassTo(_port.TryServe, tls.HasAuthority);
    }

    /// <summary>Returns the nodes of a Raft cluster, as far as they are known.</summary>
    public Func<Roster?> ReadRoster { get; set; } = static () => null;

    /// <summary>Returns the running servers. Only these include API servers and the agents of a fleet.</summary>
    public Func<IClusterView?> ReadView { get; set; } = static () => null;

    /// <summary>False beside a release before 0.6.0, which would use the same protocols.</summary>
    public bool Exist => (ReadRoster()?.Nodes ?? []) is var nodes && !nodes.Any(static node => node.IsTooOld())
        && (nodes.Any(IsOlder) || ReadView()?.Nodes.Any(ClusterNode.IsOlder) == true);

    /// <summary>Calls the servers of both releases.</summary>
    public INodeLinks Links => _calls;

    public string Proof => ClusterSecret.ProofOf(_secret());

    /// <summary>Returns the address of a server's links. Null if it knows none.</summary>
    public static string? FindLinks(ClusterNode server) =>
        ClusterNode.IsOlder(server) ? null : server.Session.Endpoints.GetValueOrDefault(BoundListener.Peers);

    public OtherStream StreamsOf(LinkService host, long queueBytesMax) => new RaftStreams(this, NodePort.NameOf(host), queueBytesMax).RunAsync;

    /// <summary>Passes the streams for a Raft host to it. The result ends that.</summary>
    public Action Serve(LinkService host, ITransportEvents events) => _port.Serve(host, events);

    /// <summary>Creates the connections to their peer ports. The callback encrypts them, so HTTP must not do it again.</summary>
    public SocketsHttpHandler CreateHandler() => new()
    {
        UseProxy = false,
        UseCookies = false,
        AllowAutoRedirect = false,
        ActivityHeadersPropagator = null,
        EnableMultipleHttp2Connections = true,
        InitialHttp2StreamWindowSize = 4 << 20,
        ConnectTimeout = TimeSpan.FromSeconds(2),
        ConnectCallback = !_tls.HasAuthority ? null
            : (context, ct) => _tls.ConnectAsync(context.DnsEndPoint, [SslApplicationProtocol.Http2, PortSplitter.NodeProtocol], ct),

        // A network that drops packets resets nothing. Pings end such a connection.
        KeepAlivePingDelay = TimeSpan.FromSeconds(2),
        KeepAlivePingTimeout = TimeSpan.FromSeconds(3),
        KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
    };

    public ValueTask DisposeAsync()
    {
        _calls.Dispose();
        return _port.DisposeAsync();
    }

    private static bool IsOlder(RosterEntry node) =>
        node.State != NodeState.Left && Version.TryParse(node.Version, out Version? version) && version is { Major: 0, Minor: < 7 };
}
