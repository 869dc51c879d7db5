using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using StreamHouse.Cli.Shell;
using StreamHouse.Client.Administration;
using StreamHouse.PlainText;
using StreamHouse.Rpc.Tls;

namespace StreamHouse.Cli.SchemaImport;

/// <summary>The registry that an import reads. Its failures never have the exit code that says that StreamHouse is down. Thread-safe.</summary>
internal sealed class RestConnection(Uri url, AuthenticationHeaderValue? login, TlsCredentials tls, TimeSpan timeout, TimeProvider clock)
    : ConfluentReader(url, login, tls, timeout)
{
    private const int AttemptsMax = 5, QuotedCharsMax = 300;

    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(30);

    /// <summary>Retries while the registry says that it is busy.</summary>
    protected override async Task<HttpResponseMessage> SendAsync(string path, CancellationToken ct)
    {
        for (int attempt = 1; ; attempt++)
        {
            HttpResponseMessage response = await SendOnceAsync(path, ct);
            if (response.StatusCode is not (HttpStatusCode.TooManyRequests or HttpStatusCode.ServiceUnavailable) || attempt == AttemptsMax)
            {
                return response;
            }
            TimeSpan wait = response.Headers.RetryAfter?.Delta ?? TimeSpan.FromSeconds(attempt);
            response.Dispose();
            await Task.Delay(wait < WaitMax ? wait : WaitMax, clock, ct);
        }
    }

    protected override Exception Unreadable(string path, Exception cause) =>
        new CommandException(ExitCode.Failure, $"The response of {Address}{path} is not that of a schema registry: {Cut(cause.Message)}");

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

    private async Task<HttpResponseMessage> SendOnceAsync(string path, CancellationToken ct)
    {
        try
        {
            return await base.SendAsync(path, ct);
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

    private string? DoubtPassword() => Login is { Scheme: "Basic", Parameter: { } encoded }
        ? SecretText.Doubt(Encoding.UTF8.GetString(Convert.FromBase64String(encoded)).Split(':', 2)[^1]) : null;

    protected override CommandException Refusal(string path, HttpResponseMessage response, ReadOnlyMemory<byte> body)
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
