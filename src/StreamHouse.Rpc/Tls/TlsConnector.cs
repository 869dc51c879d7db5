using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;

namespace StreamHouse.Rpc.Tls;

/// <summary>Opens the TLS connections of a client. It rereads the files for each connection, so a renewal needs no restart. Thread-safe.</summary>
/// <param name="files">The files. The constructor throws <see cref="InvalidDataException"/> if they cannot be used.</param>
/// <param name="onUnusable">Called with the reason if changed files cannot be used. The connection then uses the earlier ones.</param>
internal sealed class TlsConnector(TlsFiles files, Action<string>? onUnusable = null)
{
    private volatile TlsCredentials _credentials = files.Read();

    /// <summary>Connects and performs the handshake.</summary>
    public static async Task<SslStream> OpenAsync(DnsEndPoint address, SslClientAuthenticationOptions options, CancellationToken ct)
    {
        Socket socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(address, ct).ConfigureAwait(false);
            SslStream stream = new(new NetworkStream(socket, ownsSocket: true));
            await stream.AuthenticateAsClientAsync(options, ct).ConfigureAwait(false);
            return stream;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Connects to a server. For <see cref="SocketsHttpHandler.ConnectCallback"/>.</summary>
    public async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken ct)
    {
        Uri server = context.InitialRequestMessage.RequestUri!;
        if (server.Scheme != Uri.UriSchemeHttps)
        {
            // A server of a fleet has named a leader without TLS.
            throw new AuthenticationException($"{server.Authority} has no certificate, and this client sends nothing in clear text.");
        }
        return await OpenAsync(context.DnsEndPoint, CreateOptions(server.IdnHost), ct).ConfigureAwait(false);
    }

    /// <summary>Creates the options for a new connection to a host.</summary>
    public SslClientAuthenticationOptions CreateOptions(string host)
    {
        try
        {
            _credentials = files.Read(_credentials);
        }
        catch (InvalidDataException e)
        {
            onUnusable?.Invoke(e.Message);
        }
        return _credentials.ForClient(host);
    }
}
