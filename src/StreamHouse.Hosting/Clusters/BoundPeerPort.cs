using System.Net;
using StreamHouse.Hosting.Engines;
using StreamHouse.Hosting.Peers;
using StreamHouse.Hosting.Stores;
using StreamHouse.Services.Features;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Tls;

namespace StreamHouse.Hosting.Clusters;

/// <summary>The open peer port of a node, or of an agent that holds replicas.</summary>
/// <param name="Port">Its server.</param>
/// <param name="Number">The bound port.</param>
/// <param name="EnginePort">The engine's share of it. Null without TLS, because the engines then use their gRPC ports.</param>
internal sealed record BoundPeerPort(NodePort Port, int Number, SharedPort? EnginePort)
{
    /// <exception cref="Services.Starting.StartupException">The port cannot be bound.</exception>
    public static Task CheckAsync(Surroundings host)
    {
        WebEndpoint endpoint = EndpointOf(host);
        BindFailures.Check(endpoint.Name, endpoint.Setting, endpoint.Address);
        return Task.CompletedTask;
    }

    public static async Task<BoundPeerPort> OpenAsync(Surroundings host, ClusterSecret secret, ListenerTls? tls, Undo undo, CancellationToken ct)
    {
        (WebEndpoint endpoint, SharedPort? engine) = (EndpointOf(host) with { Tls = tls }, null);
        if (tls is not null)
        {
            PortSplitter splitter = await PortSplitter.OpenAsync(endpoint with { ConnectionsMax = 2 * NodePort.ConnectionsMax }, host.Logs);
            undo.Add(splitter.DisposeAsync);
            (endpoint, engine) = (endpoint with { Connections = splitter.Node }, new(BoundListener.Peers, splitter.Engine));
        }
        NodePort port = new(endpoint, secret, host.Logs);
        undo.Add(port.DisposeAsync);
        IPEndPoint address = await port.StartAsync(ct);
        Log.Listening(
            host.Log, address,
            tls is not null ? " with TLS" : IPAddress.IsLoopback(address.Address) ? ""
            : " in clear text. On a network that others can read, set Peers:TlsCertificatePath");
        return new(port, address.Port, engine);
    }

    private static WebEndpoint EndpointOf(Surroundings host) =>
        new("peer", "--set Peers:Port", new(host.Options.BindAddress, host.Settings.Get<PeerOptions>().Port), NodePort.ConnectionsMax);
}
