using System.ComponentModel.DataAnnotations;
using System.Net;
using StreamHouse.Contracts;
using StreamHouse.Services.Tls;

namespace StreamHouse.Services.Settings;

/// <summary>Whether the server runs alone or in a fleet.</summary>
public enum ServerMode
{
    /// <summary>The server is the only process of its cluster.</summary>
    Unified,

    /// <summary>The server is one of several equal processes that share a PostgreSQL database and a bucket.</summary>
    Distributed,

    /// <summary>The server is one of several processes that replicate their metadata with Raft. They need no database, and no bucket.</summary>
    Cluster,
}

/// <summary>What a server does in a fleet.</summary>
public enum ServerRole
{
    /// <summary>It leads partitions and serves clients.</summary>
    All,

    /// <summary>The same as <see cref="All"/>. For fleets whose clients connect to API servers.</summary>
    Agent,

    /// <summary>It leads no partitions, and serves all of them: it sends records to their leaders and reads objects itself.</summary>
    Api,

    /// <summary>An API server with a disk cache. The other servers send it the readers of old records.</summary>
    Cold,
}

/// <summary>Format of the log.</summary>
public enum LogFormat
{
    /// <summary>One line of text for each event.</summary>
    Text,

    /// <summary>One JSON object for each event.</summary>
    Json,
}

/// <summary>Settings of the process. They have no section: their keys are the property names.</summary>
public sealed record ServerOptions : TlsSettings, IValidatableObject
{
    /// <summary>Whether the server runs alone or in a fleet.</summary>
    public ServerMode Mode { get; init; }

    /// <summary>What the server does in a fleet.</summary>
    public ServerRole Role { get; init; }

    /// <summary>Folder for all of the server's data. The server creates it if it is missing. A distributed server needs no folder and ignores this.</summary>
    [Required]
    public string DataDir { get; init; } = "data";

    /// <summary>A unified server writes all records of its node log to objects, and exits. It opens no port.</summary>
    public bool Drain { get; init; }

    /// <summary>A stopped voter of a Raft cluster that has lost its majority becomes the only voter, and exits. It opens no port.</summary>
    public bool Recover { get; init; }

    /// <summary>Address of all listeners: an IP address, <c>localhost</c>, or <c>*</c> for all interfaces.</summary>
    [Required]
    public string Bind { get; init; } = "127.0.0.1";

    /// <summary>
    /// Host name or IP address at which clients and other servers reach this one. Empty for <see cref="Bind"/>. Only for distributed servers. Kafka listeners
    /// can advertise another one.
    /// </summary>
    public string AdvertisedHost { get; init; } = "";

    /// <summary>
    /// When the server is ready, it writes its addresses to this file. If empty, a unified server uses <c>endpoints.json</c> in the data folder, and a
    /// distributed server writes no file.
    /// </summary>
    public string EndpointsFile { get; init; } = "";

    /// <summary>A file of topics and more, which the server applies at each start. Empty for none.</summary>
    public string Apply { get; init; } = "";

    /// <summary>Port of the gRPC listener; 0 picks a free port.</summary>
    [Range(0, 65535)]
    public int GrpcPort { get; init; } = 50051;

    /// <summary>Port of the HTTP listener; 0 picks a free port.</summary>
    [Range(0, 65535)]
    public int HttpPort { get; init; } = 8080;

    /// <summary>A further port that serves only the health checks, always without TLS. Null for none.</summary>
    [Range(1, 65535)]
    public int? HealthPort { get; init; }

    /// <summary>Port of the Kafka listener <c>internal</c>; 0 picks a free port.</summary>
    [Range(0, 65535)]
    public int KafkaPort { get; init; } = 9092;

    /// <summary>Maximum open connections, for the gRPC and the HTTP listener separately. The server closes further connections at once.</summary>
    [Range(1, 1_000_000)]
    public int ConnectionsMax { get; init; } = 10_000;

    /// <summary>
    /// Memory for records, requests, responses and caches in bytes, 64 MiB to 1 TiB. It sets the defaults of all memory limits of the parts. The
    /// runtime takes about 100 MiB more. Null for half of the memory available to .NET, at most 512 MiB.
    /// </summary>
    [Range(typeof(long), "67108864", "1099511627776")]
    public long? MemoryBytesMax { get; init; }

    /// <summary>
    /// How long a start waits for a disk with free space and for working stores. It waits for a port or data folder that another process holds no
    /// longer than <see cref="ShutdownTimeout"/>. 0 s disables waiting.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00", "01:00:00")]
    public TimeSpan StartTimeout { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>Maximum time from the first stop signal until the server has drained.</summary>
    [Range(typeof(TimeSpan), "00:00:01", "00:05:00")]
    public TimeSpan ShutdownTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The server logs events of this level and above.</summary>
    public LogLevel LogLevel { get; init; } = LogLevel.Information;

    /// <summary>Format of the log.</summary>
    public LogFormat LogFormat { get; init; }

    /// <summary>Portable makes a server on Linux use sockets, files and locks as on macOS and Windows.</summary>
    public Platform Platform { get; init; }

    /// <summary>The parsed <see cref="Bind"/>.</summary>
    internal IPAddress BindAddress => ParseAddress(Bind) ?? throw new InvalidOperationException("The options were not validated.");

    /// <summary>Whether this is one of several processes.</summary>
    internal bool IsDistributed => Mode != ServerMode.Unified;

    internal bool IsCluster => Mode == ServerMode.Cluster;

    /// <summary>Whether the server uses <see cref="DataDir"/>.</summary>
    internal bool HasFolder => !IsDistributed || (IsCluster && !IsApiServer);

    /// <summary>Whether the server leads no partitions.</summary>
    internal bool IsApiServer => Role is ServerRole.Api or ServerRole.Cold;

    /// <inheritdoc/>
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (Role != ServerRole.All && !IsDistributed)
        {
            yield return new ValidationResult($"{Role} is a role in a fleet or a cluster. Set Mode=Distributed or Mode=Cluster too.", [nameof(Role)]);
        }
        IPAddress? address = ParseAddress(Bind);
        if (address is null)
        {
            yield return new ValidationResult($"'{Bind}' is not an IP address, 'localhost' or '*'.", [nameof(Bind)]);
        }
        if (IsDistributed && AdvertisedHost.Length == 0 && (IPAddress.Any.Equals(address) || IPAddress.IPv6Any.Equals(address)))
        {
            yield return new ValidationResult(
                $"Clients and other servers cannot connect to '{Bind}'. Set a host name or IP address at which they can reach this server.",
                [nameof(AdvertisedHost)]);
        }
        if (AdvertisedHost.Length > 0
            && (Uri.CheckHostName(AdvertisedHost) == UriHostNameType.Unknown || AdvertisedHost is "0.0.0.0" or "::"))
        {
            yield return new ValidationResult(
                $"'{AdvertisedHost}' is not a host name or IP address at which others can reach this server. Leave out protocol and port.",
                [nameof(AdvertisedHost)]);
        }
        if (GrpcPort != 0 && GrpcPort == HttpPort)
        {
            yield return new ValidationResult($"{GrpcPort} is also the port of the gRPC listener. Choose another.", [nameof(HttpPort)]);
        }
        if (HealthPort == GrpcPort || HealthPort == HttpPort || HealthPort == KafkaPort)
        {
            yield return new ValidationResult($"{HealthPort} is also the port of another listener. Choose another.", [nameof(HealthPort)]);
        }
        if (KafkaPort != 0 && (KafkaPort == GrpcPort || KafkaPort == HttpPort))
        {
            string other = KafkaPort == GrpcPort ? "gRPC" : "HTTP";
            yield return new ValidationResult($"{KafkaPort} is also the port of the {other} listener. Choose another.", [nameof(KafkaPort)]);
        }
    }

    private static IPAddress? ParseAddress(string text) => text switch
    {
        "localhost" => IPAddress.Loopback,
        "*" => IPAddress.Any,
        _ => IPAddress.TryParse(text, out IPAddress? address) ? address : null,
    };
}
