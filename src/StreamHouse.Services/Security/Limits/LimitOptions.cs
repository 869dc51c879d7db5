using System.ComponentModel.DataAnnotations;

namespace StreamHouse.Services.Security.Limits;

/// <summary>Limits that slow down a client that misbehaves. Each server counts by itself.</summary>
internal sealed record LimitOptions
{
    /// <summary>
    /// Failing requests a second on one connection, after a burst of ten times as many. Further ones wait. Both limits are tenfold for an address.
    /// </summary>
    [Range(1, 1_000_000)]
    public int FailuresPerSecondMax { get; init; } = 100;

    /// <summary>New connections a second from one address, unless a quota says otherwise. Twenty times as many may come at once.</summary>
    [Range(1, 1_000_000)]
    public int ConnectionsPerSecondMax { get; init; } = 500;

    /// <summary>
    /// Wrong passwords a second for one user from one address. Ten times as many may come at once. An address may have ten times as many for all
    /// users together, and so may a user from all addresses.
    /// </summary>
    [Range(0.001, 1_000_000)]
    public double WrongPasswordsPerSecondMax { get; init; } = 1;
}
