using System.Net;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Tls;

namespace StreamHouse.Services.Features;

/// <summary>A listener before it exists. The host checks its ports before it opens any store.</summary>
/// <param name="Ports">The ports that the listener will bind.</param>
/// <param name="Create">Creates the listener once the engine runs.</param>
internal sealed record ListenerPlan(IReadOnlyList<PlannedPort> Ports, Func<ServerParts, IListener> Create);

/// <summary>A port that the settings ask for.</summary>
/// <param name="Protocol">See <see cref="BoundListener.Protocol"/>.</param>
/// <param name="Kind">Names the port in errors, such as <c>gRPC</c>.</param>
/// <param name="Setting">The flag or setting that changes the port.</param>
/// <param name="Address">The address to bind. Port 0 picks a free one.</param>
/// <param name="FrontEnd">The front end in metrics and in the audit log.</param>
internal sealed record PlannedPort(string Protocol, string Kind, string Setting, IPEndPoint Address, FrontEnd FrontEnd)
{
    /// <summary>See <see cref="BoundListener.Name"/>.</summary>
    public string Name { get; init; } = Kind;

    /// <summary>The certificates. Null for clear text.</summary>
    public ListenerTls? Tls { get; init; }

    /// <summary>Whether the port serves only health checks. Such a port needs no login, and the server does not announce it.</summary>
    public bool IsForProbes { get; init; }

    /// <summary>The advertised host. Null for the server's own.</summary>
    public string? AdvertisedHost { get; init; }

    /// <summary>The advertised port. Null for the bound one.</summary>
    public int? AdvertisedPort { get; init; }
}
