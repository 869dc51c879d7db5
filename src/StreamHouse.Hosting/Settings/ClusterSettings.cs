using System.Globalization;
using System.Net;
using StreamHouse.Broker;
using StreamHouse.Broker.Cluster;
using StreamHouse.Hosting.Peers;
using StreamHouse.Hosting.Stores;
using StreamHouse.Replication;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Settings;
using StreamHouse.Storage.Metadata.Postgres;

namespace StreamHouse.Hosting.Settings;

/// <summary>Checks the settings of a Raft cluster, and assembles the options of its node.</summary>
internal static class ClusterSettings
{
    private static readonly int DefaultPort = new PeerOptions().Port;

    /// <summary>Returns all problems, each with the key of its setting.</summary>
    public static IEnumerable<string> FindProblems(ServerSettings settings)
    {
        (ServerOptions server, ClusterOptions cluster) = (settings.Get<ServerOptions>(), settings.Get<ClusterOptions>());
        if (!server.IsCluster)
        {
            return cluster.Seeds.Length + cluster.Dns.Length > 0 || server.Recover
                ? [$"Mode: {(server.Recover ? "--recover" : "Cluster:Seeds and Cluster:Dns")} can only be used in a Raft cluster. Set Mode=Cluster too."]
                : [];
        }
        string[] seeds = Split(cluster.Seeds);
        string? clash = FindPortClash(settings);
        (bool IsWrong, string Problem)[] rules =
        [
            (seeds.Length == 0 && cluster.Dns.Length == 0,
                "Cluster:Seeds: a cluster needs the peer ports of its first nodes, such as a:50052,b:50052,c:50052. All nodes get the same list."),
            .. seeds.Select(seed => (Normalize(seed) is null, $"Cluster:Seeds: '{seed}' is not a host and a port, such as node-1:50052.")),
            .. seeds.Select(Normalize).OfType<string>().CountBy(seed => seed)
                .Select(seed => (seed.Value > 1, $"Cluster:Seeds: {seed.Key} is listed twice.")),
            (cluster.Dns.Length > 0 && Normalize(cluster.Dns) is null, $"Cluster:Dns: '{cluster.Dns}' is not a name and a port, such as nodes:50052."),
            (cluster.Voters is not (1 or 3 or 5),
                $"Cluster:Voters: it is {cluster.Voters}, but must be 1, 3 or 5. An even number survives no more losses than the odd one below it."),
            (settings.Get<PeerOptions>().SecretPath.Length == 0,
                "Peers:SecretPath: the servers of a cluster need a file with the same secret. Make one with 'openssl rand -hex 32 > secret'."),
            (clash is not null && !server.IsApiServer, clash ?? ""),
            (settings.Get<PostgresOptions>().Url.Length > 0,
                "Postgres:Url: a Raft cluster holds its metadata itself. Remove DATABASE_URL, or set Mode=Distributed for a fleet."),
            (settings.Get<BrokerOptions>() is { AcceptOldMetadata: true } or { DatabaseMoved: true },
                "Broker:AcceptOldMetadata, Broker:DatabaseMoved: a Raft cluster does not use them. After a lost majority, run --recover."),
            (server.Recover && server.IsApiServer, "Recover: an API server holds no metadata. Run --recover on a voter."),
        ];
        return rules.Where(rule => rule.IsWrong).Select(rule => rule.Problem);
    }

    /// <param name="settings">Checked settings.</param>
    /// <param name="port">The bound peer port. 0 for a server without one.</param>
    public static NodeOptions OptionsOf(ServerSettings settings, int port)
    {
        (ServerOptions server, ClusterOptions cluster, CopyOptions copies) =
            (settings.Get<ServerOptions>(), settings.Get<ClusterOptions>(), settings.Get<CopyOptions>());
        return new()
        {
            Name = settings.Get<ClusterMembership>().AgentId,
            Zone = settings.Get<ClusterMembership>().Zone,
            Address = port == 0 ? "" : AddressOf(server, port),
            Seeds = [.. Split(cluster.Seeds).Select(seed => Normalize(seed)!)],
            Dns = Normalize(cluster.Dns) ?? "",
            Shape = new(cluster.Voters, Buckets.Of(settings) is null ? copies.Copies ?? cluster.Voters : 0),
            Tick = cluster.Tick,
            ReplaceAfter = cluster.ReplaceAfter,
            ReservedBytes = cluster.ReservedBytes,
            RepairBytesPerSecond = copies.RepairBytesPerSecond,
            Recovers = server.Recover,
            Version = ServerIdentity.Version,
        };
    }

    /// <summary>Returns the problem if the peer port is also the port of another listener.</summary>
    public static string? FindPortClash(ServerSettings settings)
    {
        (ServerOptions server, int port) = (settings.Get<ServerOptions>(), settings.Get<PeerOptions>().Port);
        return port != 0 && (port == server.GrpcPort || port == server.HttpPort || port == server.KafkaPort)
            ? $"Peers:Port: {port} is also the port of another listener. Choose another."
            : null;
    }

    /// <summary>Host and port at which the other servers reach the peer port.</summary>
    public static string AddressOf(ServerOptions server, int port) =>
        PeerAddresses.Join(server.AdvertisedHost.Length > 0 ? server.AdvertisedHost : server.BindAddress.ToString(), port);

    /// <summary>Returns the address of the peer port. The others learn a server's port from the metadata, unless the server holds replicas.</summary>
    /// <remarks>So a server that may share its machine with others takes a free port by default.</remarks>
    public static IPEndPoint PeerPortOf(ServerSettings settings)
    {
        (ServerOptions server, PeerOptions peers) = (settings.Get<ServerOptions>(), settings.Get<PeerOptions>());
        bool isGiven = peers.TlsCertificatePath.Length > 0 || settings.InForce.Any(static s => s is { Setting.Key: "Peers:Port", Source.Length: > 0 });
        bool holds = server is { IsCluster: true, IsApiServer: false } || settings.Get<ClusterOptions>().HoldsReplicas;
        bool mayShareMachine = IPAddress.IsLoopback(server.BindAddress) || server.GrpcPort != new ServerOptions().GrpcPort;
        return new(server.BindAddress, isGiven || holds || !mayShareMachine ? peers.Port : 0);
    }

    private static string[] Split(string list) => list.Split([',', ';', ' ', '\t', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Returns host and port in one spelling, or null if the text is none.</summary>
    private static string? Normalize(string address)
    {
        int colon = IPAddress.TryParse(address, out _) && !address.StartsWith('[') || address.EndsWith(']') ? -1 : address.LastIndexOf(':');
        string host = (colon < 0 ? address : address[..colon]).Trim('[', ']');
        int port = DefaultPort;
        return Uri.CheckHostName(host) != UriHostNameType.Unknown && host is not ("0.0.0.0" or "::") && !host.All(char.IsAsciiDigit)
            && (colon < 0 || (int.TryParse(address.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out port) && port is > 0 and <= 65535))
            ? PeerAddresses.Join(host, port)
            : null;
    }
}
