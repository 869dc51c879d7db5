using StreamHouse.Broker.Metadata;

namespace StreamHouse.Hosting.Engines;

/// <summary>Finds the other agent groups of a fleet. The broker hides them, but they share its users, rights, quotas and schemas.</summary>
/// <param name="sessions">The sessions of all groups.</param>
/// <param name="own">The server's group. Null for a single server.</param>
internal sealed class OtherAgentGroups(ISessionStore sessions, string? own)
{
    /// <summary>The server's own group. Empty for the default one, and for a single server.</summary>
    public string Own => own ?? "";

    /// <summary>Returns the groups that have a server now. The default group has an empty name.</summary>
    public async Task<IReadOnlyList<string>> ListAsync(CancellationToken ct) => own is null ? []
        : [.. (await sessions.ListNodesAsync(ct)).Select(node => node.Session.AgentGroup).Except([own]).Order(StringComparer.Ordinal)];
}
