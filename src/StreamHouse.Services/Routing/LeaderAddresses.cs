using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Services.Routing;

/// <summary>Names the server that can answer what this one cannot.</summary>
internal static class LeaderAddresses
{
    /// <summary>Returns the address of the server that leads a partition. Null if this server can serve it, or if no server leads it.</summary>
    /// <param name="broker">This server's broker.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="listener">The listener's name: <c>grpc</c> or <c>http</c>.</param>
    public static string? FindLeader(this IBroker broker, TopicPartition partition, string listener) =>
        !broker.Server.ForwardsAll && broker.Cluster.View?.LeaderOf(partition).Node is { } leader && leader.Incarnation != broker.Server.Incarnation
            ? leader.Session.Endpoints.GetValueOrDefault(listener) : null;
}
