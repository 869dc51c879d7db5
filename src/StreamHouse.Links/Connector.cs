using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Links.Connections;
using StreamHouse.Links.Logins;
using StreamHouse.Links.Settings;
using StreamHouse.PlainText;
using StreamHouse.Rpc.Tls;

namespace StreamHouse.Links;

/// <summary>Opens the connections of one link, with TLS and the login, and closes them all at its end. Thread-safe.</summary>
internal sealed class Connector(SourceOptions options) : IDisposable
{
    public const int ConnectionsMax = 1024;

    /// <summary>The largest response other than that of a fetch.</summary>
    public const int ResponseBytesMax = 16 << 20;

    // Sources slow down all logins of an address that sends many wrong passwords. The pause also helps one that limits new connections.
    private static readonly TimeSpan RefusalPause = TimeSpan.FromSeconds(2);

    private readonly ResponseMemory _memory = new(new BufferPool(1 << 20), new Budget(2 * ResponseBytesMax), ResponseBytesMax);
    private readonly LinkTokens? _tokens = LinkTokens.Of(options);
    private readonly Lock _lock = new();
    private readonly HashSet<Socket> _open = [];
    private (string Message, long At)? _refusal;
    private volatile TlsCredentials? _credentials;
    private bool _isClosed;

    public async Task<SourceConnection> OpenAsync(SourceAddress address, CancellationToken ct)
    {
        // A source on loopback can advertise brokers elsewhere.
        if (options.ExposesLoginTo(address))
        {
            throw new LinkException(options.ExplainExposure(address.ToString()));
        }
        Socket socket = Admit();
        Stream? stream = null;
        SaslLogin? login = null;
        try
        {
            stream = await ConnectAsync(socket, address, ct);
            SourceConnection connection = new(new FrameChannel(stream, address, options.Timeout, () => Close(socket)), _memory);
            connection.Channel.Hint = options.UsesTls ? " It may need a certificate from the link." : " It may need TLS, or may not be a Kafka port.";
            await connection.GreetAsync(ct);
            login = options.User.Length > 0 || _tokens is not null ? new SaslLogin(connection, options, _tokens) : null;
            await (login?.RunAsync(ct) ?? Task.CompletedTask);
            connection.Channel.Hint = login is null ? " It may need a login." : "";
            return connection;
        }
        catch (Exception e)
        {
            stream?.Dispose();
            Close(socket);
            lock (_lock)
            {
                _refusal = login is { WasRefused: true } or { WasThrottled: true } ? (e.Message, Stopwatch.GetTimestamp()) : _refusal;
            }
            throw;
        }
    }

    public void Dispose()
    {
        Socket[] open;
        lock (_lock)
        {
            (_isClosed, open) = (true, [.. _open]);
        }
        Array.ForEach(open, Close);
    }

    private static string Explain(SocketException e) => e.SocketErrorCode switch
    {
        SocketError.ConnectionRefused => "it refuses connections",
        SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain => "its name is unknown",
        _ => e.Message.TrimEnd('.'),
    };

    private Socket Admit()
    {
        lock (_lock)
        {
            string? problem = _isClosed ? "The link is closed."
                : _refusal is { } refusal && Stopwatch.GetElapsedTime(refusal.At) < RefusalPause ? refusal.Message
                : _open.Count >= ConnectionsMax ? $"The link has {ConnectionsMax} connections, which is the limit." : null;
            try
            {
                Socket socket = problem is null ? new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true } : throw new LinkException(problem);
                _open.Add(socket);
                return socket;
            }
            catch (SocketException e)
            {
                throw new LinkException($"The link cannot open a connection: {Explain(e)}.", e);
            }
        }
    }

    private void Close(Socket socket)
    {
        socket.Dispose();
        lock (_lock)
        {
            _open.Remove(socket);
        }
    }

    private async Task<Stream> ConnectAsync(Socket socket, SourceAddress address, CancellationToken ct)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
        limit.CancelAfter(options.Timeout);
        try
        {
            // The system's resolver ignores a cancellation.
            await socket.ConnectAsync(new DnsEndPoint(address.Host, address.Port), limit.Token).AsTask().WaitAsync(limit.Token);
            NetworkStream plain = new(socket, ownsSocket: true);
            return options.UsesTls ? await SecureAsync(plain, address, limit.Token) : plain;
        }
        catch (Exception e)
            when (e is not LinkException and (SocketException or IOException or OperationCanceledException or ObjectDisposedException))
        {
            ct.ThrowIfCancellationRequested();
            string reason = limit.IsCancellationRequested ? $"it did not respond within {Durations.Format((long)options.Timeout.TotalMilliseconds)}"
                : e is SocketException refused ? Explain(refused) : "the connection was closed";
            throw new LinkException($"{address} cannot be reached: {reason}.", e);
        }
    }

    private async Task<Stream> SecureAsync(Stream plain, SourceAddress address, CancellationToken ct)
    {
        TlsCredentials credentials = ReadCredentials();
        SslPolicyErrors faults = SslPolicyErrors.None;
        SslStream secure = new(plain);
        try
        {
            await secure.AuthenticateAsClientAsync(
                new SslClientAuthenticationOptions
                {
                    TargetHost = address.Host,
                    ClientCertificateContext = credentials.Own,
                    CertificateChainPolicy = credentials.CreatePolicy()
                        ?? new X509ChainPolicy { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true },
                    RemoteCertificateValidationCallback = (_, _, _, errors) => (faults = errors) == SslPolicyErrors.None,
                },
                ct);
            return secure;
        }
        catch (Exception e)
        {
            await secure.DisposeAsync();
            if (ct.IsCancellationRequested || e is not (AuthenticationException or IOException))
            {
                throw;
            }
            throw new LinkException(
                faults switch
                {
                    SslPolicyErrors.None =>
                        $"The TLS handshake with {address} failed. It may not speak TLS, or may need a certificate from the link.",
                    SslPolicyErrors.RemoteCertificateNameMismatch => $"The certificate of {address} is for another host name.",
                    _ => $"The certificate of {address} has expired, or is not from a trusted authority (TlsAuthorityPath).",
                },
                e);
        }
    }

    // A renewal needs no restart. While the files are half replaced, the earlier ones stay in use.
    private TlsCredentials ReadCredentials()
    {
        try
        {
            return _credentials = options.TlsFiles.Read(_credentials);
        }
        catch (InvalidDataException e)
        {
            return _credentials ?? throw new LinkException(e.Message, e);
        }
    }
}
