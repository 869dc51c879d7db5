using System.Text.Json;
using Microsoft.IdentityModel.Tokens;
using StreamHouse.PlainText;
using StreamHouse.Services.Logs;

namespace StreamHouse.Services.Security.Logins;

/// <summary>The public keys that sign tokens, from a JWKS document. If it cannot be read, the last keys stay in use. Thread-safe.</summary>
/// <param name="source">The document's address or path.</param>
/// <param name="clock">The clock.</param>
/// <param name="log">The log.</param>
internal sealed class SigningKeys(string source, TimeProvider clock, ILogger log) : IDisposable
{
    /// <summary>How often the document is read, so that withdrawn keys stop working.</summary>
    public static readonly TimeSpan RefreshInterval = TimeSpan.FromMinutes(5);

    private const int DocumentBytesMax = 1 << 20;

    // Anyone can send tokens with unknown keys. They must not cause a flood of requests to the issuer.
    private static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(5);

    private readonly HttpClient _http = new(new SocketsHttpHandler { AllowAutoRedirect = false })
    {
        Timeout = TimeSpan.FromSeconds(5), MaxResponseContentBufferSize = DocumentBytesMax,
    };

    private readonly LogThrottle _failures = new(clock);
    private readonly Lock _lock = new();
    private volatile SecurityKey[] _current = [];
    private Task<string?>? _reading;
    private long _readAt;

    public IReadOnlyList<SecurityKey> Current => _current;

    /// <summary>Whether the keys come from a file.</summary>
    public bool IsFile => AddressOf(source) is null;

    /// <summary>Returns the address of a source. Null if it is a path.</summary>
    public static Uri? AddressOf(string source) =>
        Uri.TryCreate(source, UriKind.Absolute, out Uri? uri) && uri.Scheme is "http" or "https" ? uri : null;

    /// <summary>Reads the document, unless that has just been done.</summary>
    /// <returns>Null, or the reason why the document cannot be used.</returns>
    public Task<string?> RefreshAsync()
    {
        lock (_lock)
        {
            if (_reading is null || (_reading.IsCompleted && clock.GetElapsedTime(_readAt) >= PauseMin))
            {
                (_reading, _readAt) = (Task.Run(ReadAsync), clock.GetTimestamp());
            }
            return _reading;
        }
    }

    public void Dispose() => _http.Dispose();

    private async Task<string?> ReadAsync()
    {
        try
        {
            string document =
                AddressOf(source) is { } address ? await _http.GetStringAsync(address) : await Task.Run(() => TextInput.ReadFile(source));
            _current = [.. new JsonWebKeySet(document).GetSigningKeys().OfType<AsymmetricSecurityKey>()];
            return _current.Length > 0 ? null : Report("It contains no RSA or EC key for signatures.");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException
            or HttpRequestException or OperationCanceledException)
        {
            return Report(e.Message);
        }
        catch (Exception e) when (e is ArgumentException or JsonException or InvalidOperationException)
        {
            // The library's message may quote the document, and a wrong file may contain secrets.
            return Report("It is not a JWKS document.");
        }
    }

    private string Report(string reason)
    {
        if (_failures.TryEnter())
        {
            log.TokenKeysUnusable(reason);
        }
        return reason;
    }
}
