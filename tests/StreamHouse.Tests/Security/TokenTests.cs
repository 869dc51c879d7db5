using System.Buffers.Text;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Contracts;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Logins;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Security;

public sealed class TokenTests : IDisposable
{
    private readonly TestIssuer _issuer = new();
    private readonly ManualTimeProvider _clock = new();
    private readonly LogLines _log = new();
    private readonly string _file = Path.GetTempFileName();
    private readonly SigningKeys _keys;

    public TokenTests()
    {
        _clock.JumpWallClock(DateTimeOffset.UtcNow - _clock.GetUtcNow());
        File.WriteAllText(_file, _issuer.Keys);
        _keys = new SigningKeys(_file, _clock, _log);
    }

    private static long InMinutes(int minutes) => DateTimeOffset.UtcNow.AddMinutes(minutes).ToUnixTimeSeconds();

    public void Dispose()
    {
        _keys.Dispose();
        _issuer.Dispose();
        File.Delete(_file);
    }

    [Fact]
    public async Task Only_a_current_token_of_the_issuer_for_this_audience_is_accepted()
    {
        using TestIssuer impostor = new();
        string[] parts = _issuer.Issue("alice").Split('.');
        string hmac = $"{TestIssuer.Encode("""{"alg":"HS256","kid":"key-1"}""")}.{parts[1]}";
        (string Token, string Outcome)[] cases =
        [
            (_issuer.Issue("alice"), "alice"),
            (_issuer.Issue("alice", c => c["aud"] = new System.Text.Json.Nodes.JsonArray("other", TestIssuer.Audience)), "alice"),
            (_issuer.Issue("alice", c => c["iss"] = "https://other.example"), "another issuer"),
            (_issuer.Issue("alice", c => c["aud"] = "other"), "another audience"),
            (_issuer.Issue("alice", c => c.Remove("aud")), "another audience"),
            (_issuer.Issue("alice", c => c["aud"] = TestIssuer.Audience + "/"), "alice"),
            (_issuer.Issue("alice", c => c["aud"] = "second-client"), "alice"),
            (_issuer.Issue("alice", c => AsCognito(c, TestIssuer.Audience)), "alice"),
            (_issuer.Issue("alice", c => AsCognito(c, "second-client")), "alice"),
            (_issuer.Issue("alice", c => AsCognito(c, "other")), "another audience"),
            (_issuer.Issue("alice", c => AsCognito(c, "")), "another audience"),
            (_issuer.Issue("alice", c => (c["aud"], c["client_id"]) = ("other", TestIssuer.Audience)), "another audience"),
            (impostor.Issue("alice", c => AsCognito(c, TestIssuer.Audience)), "not signed"),
            (_issuer.Issue("alice", c => c["exp"] = InMinutes(-1)), "has expired"),
            (_issuer.Issue("alice", c => c.Remove("exp")), "no expiry"),
            (_issuer.Issue("alice", c => c["nbf"] = InMinutes(10)), "not valid yet"),
            (_issuer.Issue("alice", c => c["iat"] = InMinutes(10)), "not valid yet"),
            (_issuer.Issue("alice", c => c["exp"] = long.MaxValue), "alice"),
            (_issuer.Issue("alice", c => c.Remove("sub")), "not a valid user name"),
            (_issuer.Issue("*"), "not a valid user name"),
            (_issuer.Issue("ANONYMOUS"), "not a valid user name"),
            (_issuer.Issue("a\nb"), "not a valid user name"),
            (impostor.Issue("alice"), "not signed"),
            ($"{parts[0]}.{_issuer.Issue("admin").Split('.')[1]}.{parts[2]}", "not signed"),
            ($"{TestIssuer.Encode("""{"alg":"none"}""")}.{parts[1]}.", "not signed"),
            ($"{hmac}.{Base64Url.EncodeToString(HMACSHA256.HashData(Encoding.UTF8.GetBytes(_issuer.Keys), Encoding.UTF8.GetBytes(hmac)))}",
                "not signed"),
            ("a.b.c", "not a valid JWT"),
            ("a.b.c.d.e", "not a valid JWT"),
            ("", "not a valid JWT"),
        ];

        foreach ((string token, string outcome) in cases)
        {
            (await CheckAsync(token)).ShouldContain(outcome);
        }
    }

    [Fact]
    public async Task New_key_is_read_when_its_first_token_comes_and_the_old_one_ends()
    {
        (await CheckAsync(_issuer.Issue("alice"))).ShouldBe("alice");
        using TestIssuer renewed = new("key-2");
        File.WriteAllText(_file, renewed.Keys);

        (await CheckAsync(renewed.Issue("bob"))).ShouldContain("not signed", customMessage: "the keys were read a moment ago");
        _clock.Advance(TimeSpan.FromSeconds(5));

        (await CheckAsync(renewed.Issue("bob"))).ShouldBe("bob");
        (await CheckAsync(_issuer.Issue("alice"))).ShouldContain("not signed");
    }

    [Fact]
    public async Task Damaged_document_keeps_the_last_keys_and_is_not_quoted()
    {
        await _keys.RefreshAsync();
        File.WriteAllText(_file, "password=hunter22");
        _clock.Advance(TimeSpan.FromMinutes(1));

        (await _keys.RefreshAsync()).ShouldBe("It is not a JWKS document.");

        (await CheckAsync(_issuer.Issue("alice"))).ShouldBe("alice");
        _log.All.ShouldHaveSingleItem().ShouldNotContain("hunter22");
    }

    [Fact]
    public async Task Keys_come_from_an_address_and_its_outage_is_no_refusal()
    {
        int requests = 0;
        await using WebListener site = new(
            new("issuer", "", new(IPAddress.Loopback, 0), 10), NullLoggerFactory.Instance, _ => { },
            app => app.MapGet("/keys", () => Interlocked.Increment(ref requests) == 1 ? "down" : _issuer.Keys));
        using SigningKeys keys = new($"http://{await site.StartAsync(CancellationToken.None)}/keys", _clock, _log);

        for (int i = 0; i < 20; i++)
        {
            (await Should.ThrowAsync<BrokerException>(CheckAsync(_issuer.Issue("alice"), keys))).Code.ShouldBe(BrokerErrorCode.Overloaded);
        }
        _clock.Advance(TimeSpan.FromSeconds(5));

        (await CheckAsync(_issuer.Issue("alice"), keys)).ShouldBe("alice");
        requests.ShouldBe(2);
    }

    private static void AsCognito(System.Text.Json.Nodes.JsonObject claims, string client)
    {
        claims.Remove("aud");
        (claims["client_id"], claims["token_use"]) = (client, "access");
    }

    private async Task<string> CheckAsync(string token, SigningKeys? keys = null)
    {
        SecurityOptions options = new() { TokenIssuer = TestIssuer.Name, TokenAudience = $"{TestIssuer.Audience}; second-client" };
        (Login? login, string reason) = await new TokenChecker(options, keys ?? _keys, _clock).CheckAsync(token, CancellationToken.None);
        return login?.User ?? reason;
    }
}
