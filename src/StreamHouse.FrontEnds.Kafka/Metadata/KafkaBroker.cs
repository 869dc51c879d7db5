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

    /// <summary>Describes a process.</summary>
    /// <param name="node">The process.</param>
    /// <param name="address">The address that it advertises: <c>host:port</c>.</param>
    public static KafkaBroker Of(ClusterNode node, string address)
    {
        int colon = address.LastIndexOf(':');
        return new KafkaBroker(node.NodeId, address[..colon].Trim('[', ']'), int.Parse(address.AsSpan(colon + 1), CultureInfo.InvariantCulture))
        {
            Zone = node.Session.Zone.Length > 0 ? node.Session.Zone : null,
            IsLive = !node.HasExpired && !node.IsDraining && !node.Session.Version.StartsWith(VersionWithoutReads, StringComparison.Ordinal),
        };
    }

    /// <summary>This broker together with another one at the same address.</summary>
    public KafkaBroker With(KafkaBroker other) => this with { Zone = Zone == other.Zone ? Zone : null, IsLive = IsLive || other.IsLive };
}
