namespace StreamHouse.Contracts.Diagnostics;

/// <summary>Whether the server can serve its clients.</summary>
public enum HealthState
{
    /// <summary>Everything works.</summary>
    Ready,

    /// <summary>The object store fails, but some topics still accept records.</summary>
    Degraded,

    /// <summary>The server cannot accept records or change topics.</summary>
    Unavailable,
}

/// <summary>The health of the server and of each store.</summary>
public sealed record HealthReport(HealthState State, IReadOnlyList<HealthCheck> Checks)
{
    /// <summary>Whether the server is unavailable, but no other one of its fleet could do better. It still serves what it can.</summary>
    public bool IsBestAvailable { get; init; }

    /// <summary>Whether the node has started, and its cluster has not regained the votes, replicas and copies that its absence has cost.</summary>
    public bool IsCatchingUp { get; init; }

    /// <summary>Whether load balancers should send clients to the server.</summary>
    public bool WantsClients => !IsCatchingUp && (State != HealthState.Unavailable || IsBestAvailable);
}

/// <summary>The health of one store.</summary>
/// <param name="Name">Name of the store.</param>
/// <param name="Error">The last error. Null if the store works.</param>
/// <param name="SinceSuccess">Time since the store last worked. Null if it works.</param>
public sealed record HealthCheck(string Name, string? Error, TimeSpan? SinceSuccess)
{
    /// <summary>Name of the check that fails if an API server reaches no agent.</summary>
    public const string Agents = "agents";

    /// <summary>Name of the check that fails while an API server is drained. Other servers do not list it.</summary>
    public const string Drain = "drain";

    /// <summary>Name of the check that is listed while a write to a log on the server's own disk hangs.</summary>
    public const string Disk = "disk";

    /// <summary>Name of the check that is listed while <see cref="HealthReport.IsCatchingUp"/> holds.</summary>
    public const string CatchUp = "catchUp";

    /// <summary>Name of the check that fails while a Raft cluster has lost objects.</summary>
    public const string Copies = "copies";

    /// <summary>Name of the check that fails for an hour after a read has found an object missing or damaged.</summary>
    public const string Damage = "damage";
}
