using Microsoft.AspNetCore.Connections;

namespace StreamHouse.Services.Tls;

/// <summary>A service that sees the decrypted connections of a listener. The middleware of an endpoint's defaults sees only the encrypted ones.</summary>
internal interface IAfterHandshake
{
    Task ServeAsync(ConnectionContext connection, ConnectionDelegate next);
}
