using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Net.Sockets;
using System.Text.Json;
using StreamHouse.Rpc.Tls;

namespace StreamHouse.Cli.Shell;

/// <summary>What answers at an address.</summary>
internal enum ProbeResult
{
    /// <summary>A gRPC server.</summary>
    Grpc,

    /// <summary>Something else, for example the HTTP or the Kafka port.</summary>
    SomethingElse,

    /// <summary>A server whose certificate is not accepted.</summary>
    Untrusted,

    /// <summary>No process listens there.</summary>
    Refused,

    /// <summary>The host name does not exist.</summary>
    UnknownHost,

    /// <summary>No answer, or no route to the host.</summary>
    Silent,
}

/// <summary>Sends one small gRPC request to find out whether an address is that of a gRPC server.</summary>
internal static class ServerProbe
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(5);

    /// <summary>Probes an address. Takes at most five seconds.</summary>
    /// <exception cref="OperationCanceledException"><paramref name="ct"/> was cancelled.</exception>
    public static Task<ProbeResult> RunAsync(Uri address, TlsFiles tls, CancellationToken ct) => RunAsync(address, tls, TimeLimit, ct);

    /// <summary>Probes an address. Takes at most <paramref name="timeout"/>.</summary>
    /// <exception cref="OperationCanceledException"><paramref name="ct"/> was cancelled.</exception>
    public static async Task<ProbeResult> RunAsync(Uri address, TlsFiles tls, TimeSpan timeout, CancellationToken ct)
    {
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
        limit.CancelAfter(timeout);
        using SocketsHttpHandler handler = new() { UseProxy = false, AllowAutoRedirect = false };
        bool isUntrusted = false;
        if (address.Scheme == Uri.UriSchemeHttps)
        {
            TlsCredentials credentials = tls.Read();
            handler.SslOptions.ClientCertificateContext = credentials.Own;
            handler.SslOptions.CertificateChainPolicy = credentials.CreatePolicy();
            handler.SslOptions.RemoteCertificateValidationCallback = (_, _, _, errors) =>
            {
                isUntrusted = errors != SslPolicyErrors.None;
                return !isUntrusted;
            };
        }
        using HttpMessageInvoker http = new(handler);
        using HttpRequestMessage request = new(HttpMethod.Post, new Uri(address, "/grpc.health.v1.Health/Check"))
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            // A frame that asks for the unknown service "?". For a known one, the server would first check its stores, which may hang.
            Content = new ByteArrayContent([0, 0, 0, 0, 3, 0x0A, 1, (byte)'?'])
            {
                Headers = { ContentType = new MediaTypeHeaderValue("application/grpc") },
            },
        };
        try
        {
            using HttpResponseMessage response = await http.SendAsync(request, limit.Token);
            return response.Content.Headers.ContentType?.MediaType?.StartsWith("application/grpc", StringComparison.Ordinal) == true
                ? ProbeResult.Grpc
                : ProbeResult.SomethingElse;
        }
        catch (HttpRequestException e)
        {
            return e.HttpRequestError switch
            {
                HttpRequestError.NameResolutionError => ProbeResult.UnknownHost,
                HttpRequestError.ConnectionError => e.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionRefused }
                    ? ProbeResult.Refused
                    : ProbeResult.Silent,
                _ => isUntrusted ? ProbeResult.Untrusted : ProbeResult.SomethingElse,
            };
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return ProbeResult.Silent;
        }
    }

    /// <summary>Reads the gRPC address from the start page of a server's HTTP port. Returns null if this is not an HTTP port of StreamHouse.</summary>
    public static async Task<string?> FindGrpcAddressAsync(Uri http, CancellationToken ct)
    {
        using HttpClient client = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeLimit };
        client.DefaultRequestHeaders.Accept.ParseAdd("application/json");
        try
        {
            using var page = JsonDocument.Parse(await client.GetStringAsync(http, ct));
            return page.RootElement.GetProperty("addresses").EnumerateArray()
                .FirstOrDefault(address => address.GetProperty("name").GetString() == "gRPC").GetProperty("address").GetString();
        }
        catch (Exception e) when (
            e is HttpRequestException or JsonException or KeyNotFoundException or InvalidOperationException
            || (e is OperationCanceledException && !ct.IsCancellationRequested))
        {
            return null;
        }
    }
}
