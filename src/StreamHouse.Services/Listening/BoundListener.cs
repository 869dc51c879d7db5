using System.Net;
using StreamHouse.Services.Tls;

namespace StreamHouse.Services.Listening;

/// <summary>A listener with the address that it is bound to.</summary>
/// <param name="Protocol"><c>grpc</c>, <c>http</c>, or <c>kafka-</c> and the name of the Kafka listener.</param>
/// <param name="Name">Name for people, such as <c>Kafka</c>.</param>
/// <param name="Endpoint">The address. It can be that of all interfaces.</param>
/// <param name="CountConnections">Returns the number of open connections.</param>
/// <param name="Tls">The certificates. Null for clear text.</param>
internal sealed record BoundListener(string Protocol, string Name, IPEndPoint Endpoint, Func<int> CountConnections, ListenerTls? Tls = null)
{
    /// <summary>The beginning of the <see cref="Protocol"/> of a Kafka listener.</summary>
    public const string KafkaPrefix = "kafka-";

    /// <summary>The <see cref="Protocol"/> of the gRPC listener.</summary>
    public const string Grpc = "grpc";

    /// <summary>The <see cref="Protocol"/> of the HTTP listener.</summary>
    public const string Http = "http";

    /// <summary>The <see cref="Protocol"/> of the listener for other servers. It uses TLS even without certificates.</summary>
    public const string Peers = "peers";

    /// <summary>Address for clients on this machine: a URL, or <c>address:port</c> for Kafka clients.</summary>
    public string Address => Scheme + new IPEndPoint(Reachable(Endpoint.Address), Endpoint.Port);

    /// <summary>Whether clients must use TLS.</summary>
    public bool UsesTls => Tls is not null || Protocol == Peers;

    /// <summary>The name of a Kafka listener. Null for other protocols.</summary>
    public string? KafkaName => Protocol.StartsWith(KafkaPrefix, StringComparison.Ordinal) ? Protocol[KafkaPrefix.Length..] : null;

    private bool IsOnAllInterfaces => Endpoint.Address.Equals(IPAddress.Any) || Endpoint.Address.Equals(IPAddress.IPv6Any);

    private string Scheme => Protocol.StartsWith("kafka", StringComparison.Ordinal) ? "" : UsesTls ? "https://" : "http://";

    /// <summary>Address for a client that has reached the server as <paramref name="host"/>.</summary>
    public string AddressFrom(string host) => IsOnAllInterfaces && host.Length > 0 ? $"{Scheme}{host}:{Endpoint.Port}" : Address;

    /// <summary>Describes the listener for the log.</summary>
    public override string ToString()
    {
        string scope = IPAddress.IsLoopback(Endpoint.Address) ? " (this machine only; use --bind to open it to others)" : "";
        return $"{Name} listens on {Scheme}{Endpoint}{(UsesTls ? " with TLS" : "")}{scope}";
    }

    private static IPAddress Reachable(IPAddress bound) =>
        bound.Equals(IPAddress.Any) ? IPAddress.Loopback : bound.Equals(IPAddress.IPv6Any) ? IPAddress.IPv6Loopback : bound;
}
