using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using StreamHouse.Cli.Shell;
using StreamHouse.PlainText;
using StreamHouse.Rpc.Tls;

namespace StreamHouse.Cli.SchemaImport;

/// <summary>Gets JSON from another registry. It follows no redirect, so the login reaches only the given host. Thread-safe.</summary>
internal sealed class RestConnection : IDisposable
{
    private const int ResponseBytesMax = 32 << 20, AttemptsMax = 5, QuotedCharsMax = 300;

    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(30);

    private readonly HttpClient _http;
    private readonly TimeProvider _clock;

    public RestConnection(Uri url, AuthenticationHeaderValue? login, TlsCredentials tls, TimeSpan timeout, TimeProvider clock)
    {
        (Address, _clock) = (url.AbsoluteUri.TrimEnd('/'), clock);
        SocketsHttpHandler handler = new()
        {
            AllowAutoRedirect = false,
            UseProxy = !url.IsLoopback,
            SslOptions = { ClientCertificateContext = tls.Own, CertificateChainPolicy = tls.CreatePolicy() },
        };
        _http = new HttpClient(handler)
        {
            Timeout = timeout > TimeSpan.Zero && timeout < TimeSpan.FromDays(1) ? timeout : TimeSpan.FromDays(1),
            MaxResponseContentBufferSize = ResponseBytesMax,
            DefaultRequestHeaders = { Authorization = login, Accept = { new("application/vnd.schemaregistry.v1+json"), new("application/json") } },
        };

        // Confluent Cloud omits the guids without it.
        _http.DefaultRequestHeaders.Add("Confluent-Accept-Unknown-Properties", "true");
    }

    public string Address { get; }

    /// <summary>Gets a document, and reads it. It retries while the registry says that it is busy.</summary>
    /// <param name="path">The escaped path with its query.</param>
    /// <param name="read">Reads the document. It may throw the exceptions of <see cref="JsonElement"/>.</param>
    /// <returns>Null for the status 404.</returns>
    /// <exception cref="CommandException">The request failed. It never has the exit code that says that StreamHouse is down.</exception>
    public async Task<T?> GetAsync<T>(string path, Func<JsonElement, T?> read, CancellationToken ct)
        where T : class
    {
        for (int attempt = 1; ; attempt++)
        {
            using HttpResponseMessage response = await SendAsync(path, ct);
            if (response.StatusCode is HttpStatusCode.TooManyRequests or HttpStatusCode.ServiceUnavailable && attempt < AttemptsMax)
            {
                TimeSpan wait = response.Headers.RetryAfter?.Delta ?? TimeSpan.FromSeconds(attempt);
                await Task.Delay(wait < WaitMax ? wait : WaitMax, _clock, ct);
                continue;
            }
            ReadOnlyMemory<byte> body = TextInput.WithoutMark(await response.Content.ReadAsByteArrayAsync(ct));
            return response.StatusCode == HttpStatusCode.NotFound ? null
                : response.IsSuccessStatusCode ? Read(path, body, read)
                : throw Refusal(path, response, body);
        }
    }

    public void Dispose() => _http.Dispose();

    private static string Cut(string text) => text.Length > QuotedCharsMax ? $"{text[..QuotedCharsMax]}…" : text;

    private static string MessageIn(ReadOnlyMemory<byte> body)
    {
        try
        {
            using JsonDocument error = JsonDocument.Parse(body);
            return $" {Cut(error.RootElement.GetProperty("message").ToString())}";
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or KeyNotFoundException)
        {
            return "";
        }
    }

    private async Task<HttpResponseMessage> SendAsync(string path, CancellationToken ct)
    {
        try
        {
            // Otherwise a subject named ".." would change the route.
            return await _http.GetAsync(new Uri(Address + path, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }), ct);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw new CommandException(ExitCode.Failure, $"{Address}{path} did not respond in time.", "Check --from, or raise --timeout.");
        }
        catch (HttpRequestException e) when (e.HttpRequestError == HttpRequestError.ConfigurationLimitExceeded)
        {
            throw new CommandException(ExitCode.Failure, $"The response of {Address}{path} is larger than {Sizes.Format(ResponseBytesMax)}.");
        }
        catch (HttpRequestException e)
        {
            throw new CommandException(
                ExitCode.Failure, $"{Address}{path} cannot be read: {e.GetBaseException().Message}",
                e.HttpRequestError == HttpRequestError.SecureConnectionError ? "Pass its authority with --from-tls-ca." : "Check --from.");
        }
    }

    private T? Read<T>(string path, ReadOnlyMemory<byte> body, Func<JsonElement, T?> read)
    {
        try
        {
            using JsonDocument document = JsonDocument.Parse(body);
            return read(document.RootElement);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or KeyNotFoundException or FormatException)
        {
            throw new CommandException(ExitCode.Failure, $"The response of {Address}{path} is not that of a schema registry: {Cut(e.Message)}");
        }
    }

    private string? DoubtPassword() => _http.DefaultRequestHeaders.Authorization is { Scheme: "Basic", Parameter: { } login }
        ? SecretText.Doubt(Encoding.UTF8.GetString(Convert.FromBase64String(login)).Split(':', 2)[^1]) : null;

    private CommandException Refusal(string path, HttpResponseMessage response, ReadOnlyMemory<byte> body)
    {
        string message = $"{Address}{path} responded with the status {(int)response.StatusCode}.{MessageIn(body)}";
        return response switch
        {
            { StatusCode: HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden } => new(
                ExitCode.NotAllowed, message,
                DoubtPassword() ?? "Log in there with --from-user or --from-token-file. The user must read subjects and their levels."),
            { Headers.Location: { } target } => new(
                ExitCode.Failure, message, $"It redirects to {Cut(target.OriginalString)}. If you trust that address, pass it with --from."),
            _ => new(ExitCode.Failure, message),
        };
    }
}
