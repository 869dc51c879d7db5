using System.Globalization;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Duende.IdentityModel.Client;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Links.Connections;
using StreamHouse.Links.Settings;
using StreamHouse.PlainText;
using StreamHouse.Rpc.Tls;

namespace StreamHouse.Links.Logins;

/// <summary>Gets a token by OAuth's grant for client credentials (RFC 6749, 4.4).</summary>
internal static class TokenEndpoint
{
    private const int ResponseBytesMax = 64 << 10;
    private const int UnstatedLifeSeconds = 60;
    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";

    public static async Task<BearerToken> AskAsync(SourceOptions link)
    {
        Uri url = new(link.TokenUrl);
        using HttpClient http = Connect(link, url);
        using ClientCredentialsTokenRequest request = new()
        {
            RequestUri = url, ClientId = link.User, ClientSecret = link.ReadPassword(), Scope = link.TokenScope,
        };
        request.Parameters.AddOptional("audience", link.TokenAudience);
        TokenResponse response = await http.RequestClientCredentialsTokenAsync(request);
        if (IsObject(response) && response is { IsError: false, AccessToken: { Length: > 0 } token }
            && response.Json!.Value.GetProperty("access_token").ValueKind == JsonValueKind.String)
        {
            long seconds = long.TryParse(response.TryGet("expires_in"), CultureInfo.InvariantCulture, out long life) ? life : UnstatedLifeSeconds;
            return new BearerToken(token, TimeSpan.FromSeconds(Math.Clamp(seconds, 0, TimeSpan.SecondsPerDay)));
        }
        throw new LinkException($"The token endpoint at {url.Authority} {Explain(response, link)}");
    }

    private static bool IsObject(TokenResponse response) => response.Json is { ValueKind: JsonValueKind.Object };

    private static string Explain(TokenResponse response, SourceOptions link)
    {
        if (response.HttpResponse is { } answer)
        {
            // Only the standard's codes are shown, because any other text may repeat the secret.
            string? error = IsObject(response) ? response.TryGet("error") : null;
            bool isStandard = error is "invalid_request" or "invalid_client" or "invalid_scope" or "unauthorized_client" or "access_denied";
            string shape = IsObject(response) ? "" : ", not the JSON of OAuth";
            string code = isStandard ? $", {error}" : shape;
            return $"gave no token (status {(int)answer.StatusCode}{code}). Check the link's TokenUrl, User, password, TokenScope and TokenAudience.";
        }
        return response.Exception switch
        {
            OperationCanceledException => $"did not respond within {Durations.Format((long)link.Timeout.TotalMilliseconds)}.",
            HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError } =>
                "cannot be used: it does not speak TLS, or its certificate is not trusted (TlsAuthorityPath).",
            HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError } e =>
                $"cannot be used: {SourceErrors.Quote(e.Message)}.",
            _ => "cannot be used: its response is broken, or has more than 64 KiB.",
        };
    }

    private static HttpClient Connect(SourceOptions link, Uri url)
    {
        TlsCredentials tls = link.TlsFiles.Read();
        SocketsHttpHandler handler = new() { AllowAutoRedirect = false, UseProxy = !url.IsLoopback };
        handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, sent, errors) =>
            errors == SslPolicyErrors.None || (errors == SslPolicyErrors.RemoteCertificateChainErrors && IsFromOwnAuthority(certificate, sent, tls));
        return new HttpClient(handler) { Timeout = link.Timeout, MaxResponseContentBufferSize = ResponseBytesMax };
    }

    // Brokers with a private authority often have a public identity provider, so both kinds of authority count.
    private static bool IsFromOwnAuthority(X509Certificate? certificate, X509Chain? sent, TlsCredentials tls)
    {
        if (certificate is not X509Certificate2 leaf || sent is null || tls.CreatePolicy() is not { } policy)
        {
            return false;
        }

        policy.ExtraStore.AddRange(sent.ChainPolicy.ExtraStore);
        policy.ApplicationPolicy.Add(new(ServerAuthentication));
        using X509Chain chain = new() { ChainPolicy = policy };
        return chain.Build(leaf);
    }
}
