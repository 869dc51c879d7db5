using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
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
        string name = $"The token endpoint at {url.Authority}";
        using HttpClient http = Connect(link, url);
        Dictionary<string, string> fields = new()
        {
            ["grant_type"] = "client_credentials", ["scope"] = link.TokenScope, ["audience"] = link.TokenAudience,
        };
        using FormUrlEncodedContent form = new(fields.Where(field => field.Value.Length > 0));
        try
        {
            using HttpResponseMessage response = await http.PostAsync(url, form);
            Answer? answer = Parse(await response.Content.ReadAsStreamAsync());
            if (response.IsSuccessStatusCode && answer?.Token is { Length: > 0 } token)
            {
                return new BearerToken(token, TimeSpan.FromSeconds(Math.Clamp(answer.Seconds ?? UnstatedLifeSeconds, 0, TimeSpan.SecondsPerDay)));
            }

            // Only the standard's codes are shown, because any other text may repeat the secret.
            string code = answer?.Error is "invalid_request" or "invalid_client" or "invalid_scope" or "unauthorized_client" or "access_denied"
                ? $", {answer.Error}"
                : answer is null ? ", not the JSON of OAuth" : "";
            throw new LinkException(
                $"{name} gave no token (status {(int)response.StatusCode}{code}). "
                + "Check the link's TokenUrl, User, password, TokenScope and TokenAudience.");
        }
        catch (HttpRequestException e)
        {
            string cause = e.HttpRequestError switch
            {
                HttpRequestError.SecureConnectionError => "it does not speak TLS, or its certificate is not trusted (TlsAuthorityPath)",
                HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError => SourceErrors.Quote(e.Message),
                _ => "its response is broken, or has more than 64 KiB",
            };
            throw new LinkException($"{name} cannot be used: {cause}.");
        }
        catch (OperationCanceledException)
        {
            throw new LinkException($"{name} did not respond within {Durations.Format((long)link.Timeout.TotalMilliseconds)}.");
        }
    }

    private static HttpClient Connect(SourceOptions link, Uri url)
    {
        TlsCredentials tls = link.TlsFiles.Read();
        string login = $"{Uri.EscapeDataString(link.User)}:{Uri.EscapeDataString(link.ReadPassword())}";
        SocketsHttpHandler handler = new() { AllowAutoRedirect = false, UseProxy = !url.IsLoopback };
        handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, sent, errors) =>
            errors == SslPolicyErrors.None || (errors == SslPolicyErrors.RemoteCertificateChainErrors && IsFromOwnAuthority(certificate, sent, tls));
        return new HttpClient(handler)
        {
            Timeout = link.Timeout,
            MaxResponseContentBufferSize = ResponseBytesMax,
            DefaultRequestHeaders =
            {
                { "Accept", "application/json" },
                { "Authorization", $"Basic {Convert.ToBase64String(Encoding.ASCII.GetBytes(login))}" },
            },
        };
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

    private static Answer? Parse(Stream body)
    {
        try
        {
            return JsonSerializer.Deserialize<Answer>(body, JsonSerializerOptions.Web);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private sealed record Answer(
        [property: JsonPropertyName("access_token")] string? Token, [property: JsonPropertyName("expires_in")] long? Seconds, string? Error);
}
