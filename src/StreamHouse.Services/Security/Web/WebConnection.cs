using System.Net;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using StreamHouse.Services.Security.Limits;

namespace StreamHouse.Services.Security.Web;

/// <summary>What the server remembers of a gRPC or HTTP connection. It is a feature of each of its requests. Thread-safe.</summary>
internal sealed class WebConnection(FailureBrake brake)
{
    public FailureBrake Brake => brake;

    /// <summary>The last successful login, and the header <c>Authorization</c> that it came from.</summary>
    public KnownLogin? Known { get; set; }

    /// <summary>A login of the connection. It is a class, because a record would print the header.</summary>
    internal sealed class KnownLogin(string header, Caller caller)
    {
        public Caller Caller => caller;

        public bool IsFor(string other) =>
            CryptographicOperations.FixedTimeEquals(MemoryMarshal.AsBytes(header.AsSpan()), MemoryMarshal.AsBytes(other.AsSpan()));
    }
}

/// <summary>Adds the limits of connections to a listener.</summary>
internal static class WebConnections
{
    /// <summary>Slows down addresses that open connections too fast, and gives each connection its <see cref="WebConnection"/>.</summary>
    public static void UseLimits(this ListenOptions listener)
    {
        ClientLimits limits = listener.ApplicationServices.GetRequiredService<AccessControl>().Limits;
        listener.Use(next => async connection =>
        {
            IPAddress address = ((IPEndPoint)connection.RemoteEndPoint!).Address;
            if (await limits.AdmitConnectionAsync(address))
            {
                connection.Features.Set(new WebConnection(limits.CreateBrake(address)));
                await next(connection);
            }
        });
    }
}
