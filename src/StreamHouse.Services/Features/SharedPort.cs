using Microsoft.AspNetCore.Connections;

namespace StreamHouse.Services.Features;

/// <summary>A port that the host has bound before the engine. Its web port gets connections from there, and binds nothing.</summary>
/// <param name="Protocol">See <see cref="PlannedPort.Protocol"/>.</param>
/// <param name="Connections">Hands over the connections.</param>
internal sealed record SharedPort(string Protocol, IConnectionListenerFactory Connections);
