using System.Globalization;
using StreamHouse.Contracts.Cluster;

namespace StreamHouse.FrontEnds.Kafka.Metadata;

/// <summary>A broker and its address.</summary>
internal sealed record KafkaBroker(int Id, string Host, int Port)
{
    /// <summary>Servers of this version serve only what they lead. They may run during an upgrade.</summary>
    private const string VersionWithoutReads = "0.1.";

    /// <summary>Its failure zone, which Kafka calls a rack. Null if it has none.</summary>
    public string? Zone { get; init; }

    /// <summary>Whether it can serve clients of partitions that it does not lead: its session has not expired, and it is not draining.</summary>
    public bool IsLive { get; init; }

    /// <summary>Whether only cold servers have its address.</summary>
    public bool IsCold { get; init; }

    /// <summary>Describes a process.</summary>
    /// <param name="node">The process.</param>
    /// <param name="address">The address that it advertises: <c>host:port</c>.</param>
    public static KafkaBroker Of(ClusterNode node, string address) => At(node.NodeId, address, node.Session.Zone) with
    {
        IsCold = node.Session.IsCold,
        IsLive = !node.HasExpired && !node.IsDraining && !node.Session.Version.StartsWith(VersionWithoutReads, StringComparison.Ordinal),
    };

    /// <summary>Describes a server that may be stopped. Null if it has no such listener.</summary>
    public static KafkaBroker? Find(int id, IReadOnlyDictionary<string, string> endpoints, string listener, string zone = "") =>
        endpoints.TryGetValue(EndpointOf(listener), out string? address) ? At(id, address, zone) : null;

    /// <summary>The key of a listener in <see cref="Session.Endpoints"/>.</summary>
    public static string EndpointOf(string listener) => $"kafka-{listener}";

    /// <summary>This broker together with another one at the same address.</summary>
    public KafkaBroker With(KafkaBroker other) =>
        this with { Zone = Zone == other.Zone ? Zone : null, IsLive = IsLive || other.IsLive, IsCold = IsCold && other.IsCold };

    /// <summary>Describes the broker at an advertised address.</summary>
    public static KafkaBroker At(int id, string address, string zone)
    {
        int colon = address.LastIndexOf(':');
        return new KafkaBroker(id, address[..colon].Trim('[', ']'), int.Parse(address.AsSpan(colon + 1), CultureInfo.InvariantCulture))
        {
            Zone = zone.Length > 0 ? zone : null,
        };
    }
}
