using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Broker.Cluster;

/// <summary>Connections that can send a request through a third process. Appends and questions to witnesses always go directly.</summary>
public interface IRelayedCalls
{
    /// <summary>Makes the connections follow these detours, and report unanswered requests to them.</summary>
    void Follow(Detours detours);

    /// <summary>Sends a request without effect. Completes within a few seconds, and never fails.</summary>
    /// <param name="server">The process that must answer.</param>
    /// <param name="relay">The process that passes it on. Null for the direct way.</param>
    /// <returns>Null if it has answered. Otherwise the address that was tried, and what went wrong.</returns>
    Task<string?> ProbeAsync(ClusterNode server, ClusterNode? relay);
}
