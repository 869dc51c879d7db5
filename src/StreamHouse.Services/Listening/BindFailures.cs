using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using StreamHouse.Services.Starting;

namespace StreamHouse.Services.Listening;

/// <summary>Explains why a listener cannot use its address.</summary>
internal static class BindFailures
{
    /// <summary>Checks that an address is free, before anything depends on it.</summary>
    /// <exception cref="StartupException">The address cannot be bound.</exception>
    public static void Check(string protocol, string flag, IPEndPoint endpoint)
    {
        using Socket socket = new(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(endpoint);
            socket.Listen();
        }
        catch (SocketException e)
        {
            throw Explain(protocol, flag, endpoint, e);
        }
    }

    /// <summary>Turns a bind error into a message that names the address, the cause and the flag to change.</summary>
    public static StartupException Explain(string protocol, string flag, IPEndPoint endpoint, Exception cause)
    {
        bool inUse = cause is AddressInUseException or SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse }
            || cause.InnerException is AddressInUseException;
        string why = inUse
            ? $"is in use by another process. Choose another port with {flag}, or 0 for a free one"
            : (cause.InnerException ?? cause) is SocketException { SocketErrorCode: SocketError.AddressNotAvailable }
                ? "does not belong to this machine. Choose another with --bind"
                : (cause.InnerException ?? cause) is SocketException { SocketErrorCode: SocketError.AccessDenied }
                    ? $"needs a privilege that this user does not have. Choose a port above 1023 with {flag}"
                    : $"cannot be bound: {cause.Message}";
        return new StartupException(ExitCode.AddressUnusable, $"The {protocol} address {endpoint} {why}.", cause)
        {
            Retry = inUse ? StartRetry.WhileAnotherProcessStops : StartRetry.Never,
        };
    }
}
