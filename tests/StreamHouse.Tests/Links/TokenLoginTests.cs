using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Text;
using Amazon.Runtime;
using Microsoft.AspNetCore.Http;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Links;
using StreamHouse.Links.Logins;
using StreamHouse.Links.Settings;
using StreamHouse.Tests.Objects;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Links;

public sealed class TokenLoginTests
{
    private const string Secret = "example/secret";

    private readonly ConcurrentQueue<string> _messages = [];

    // Amazon's aws-msk-iam-sasl-signer-js 1.0.3 gives these fields for the same keys and time.
    [Theory]
    [InlineData("eu-west-1", null, "cc24d733c15045259e4ac6ab69c48c2fc62807d4009be8becf8dc35a31b078e3")]
    [InlineData("us-gov-east-1", "a/b+c==", "21ce50ad3a14abef955ab3454e093e6791b268170227f16614820241ca06d664")]
    public async Task A_token_for_MSK_equals_that_of_Amazons_signer(string region, string? session, string signature)
    {
        AWSCredentials keys = session is null ? new BasicAWSCredentials("example-key", Secret)
            : new SessionAWSCredentials("example-key", Secret, session);
        List<string> expected =
        [
            $"https://kafka.{region}.amazonaws.com/", "Action=kafka-cluster%3AConnect", "X-Amz-Algorithm=AWS4-HMAC-SHA256",
            $"X-Amz-Credential=example-key%2F20270102%2F{region}%2Fkafka-cluster%2Faws4_request", "X-Amz-Date=20270102T030405Z",
            "X-Amz-Expires=900", $"X-Amz-Signature={signature}", "X-Amz-SignedHeaders=host", "User-Agent=streamhouse",
        ];
        expected.AddRange(session is null ? [] : ["X-Amz-Security-Token=a%2Fb%2Bc%3D%3D"]);

        string token = await MskToken.SignAsync(keys, region, new DateTime(2027, 1, 2, 3, 4, 5, DateTimeKind.Utc));

        Decode(token).Split('?', '&').ShouldBe(expected, ignoreOrder: true);
    }

    [Theory]
    [InlineData("b-1.shop.abc123.c2.kafka.eu-west-1.amazonaws.com:9098", "eu-west-1")]
    [InlineData("boot-abc.c1.kafka-serverless.us-east-2.amazonaws.com:9098", "us-east-2")]
    public void An_address_of_MSK_needs_no_further_setting(string address, string region)
    {
        SourceOptions link = new() { Address = address, Mechanism = SourceOptions.Iam };

        link.FindProblems().ShouldBeEmpty();
        (link.FindRegion(), link.UsesTls).ShouldBe((region, true));
    }

    [Fact]
    public async Task A_link_to_MSK_connects_again_when_its_renewal_is_refused()
    {
        await using ScriptedSource source = Source(step => step switch
        {
            1 or 2 => new() { SessionLifetimeMs = 1 },
            3 => new() { ErrorCode = KafkaErrorCode.SaslAuthenticationFailed },
            _ => new(),
        });
        using KafkaLink link = source.Link(
            o => o with { Mechanism = SourceOptions.Iam, Tls = false, AwsRegion = "eu-west-1", User = "example-key", Password = Secret });

        await link.DescribeAsync(null, Ct);
        await link.DescribeAsync(null, Ct);

        source.Connections.ShouldBe(2);
        source.Calls.First(call => call.Header.ApiKey == ApiKey.SaslHandshake).Read<SaslHandshakeRequest>().Mechanism.ShouldBe("OAUTHBEARER");
        Decode(_messages.Last().Split(' ', '\u0001')[2]).ShouldContain("X-Amz-Credential=example-key%2F");
    }

    [Fact]
    public async Task The_limit_of_MSK_on_new_connections_is_no_wrong_login()
    {
        await using ScriptedSource source =
            Source(_ => new() { ErrorCode = KafkaErrorCode.SaslAuthenticationFailed, ErrorMessage = "[1b7d]: Too many connects" });
        using KafkaLink link = source.Link(
            o => o with { Mechanism = SourceOptions.Iam, Tls = false, AwsRegion = "eu-west-1", User = "example-key", Password = Secret });

        string message = (await Should.ThrowAsync<LinkException>(link.DescribeAsync(null, Ct))).Message;

        message.ShouldContain("more new connections");
        message.ShouldNotContain("login");
    }

    [Fact]
    public async Task Kafkas_challenge_is_a_refusal()
    {
        await using ScriptedSource source = Source(step => step == 1
            ? new() { AuthBytes = """{"status":"invalid_token"}"""u8.ToArray() }
            : new() { ErrorCode = KafkaErrorCode.SaslAuthenticationFailed });
        using KafkaLink link = source.Link(o => o with { Mechanism = SourceOptions.OAuth, Password = "abc", TokenExtensions = "x=1, y=2" });

        (await Should.ThrowAsync<LinkException>(link.DescribeAsync(null, Ct))).Message.ShouldContain("refused the login");

        _messages.Take(2).Select(message => message.Replace('\u0001', '|')).ShouldBe(["n,,|auth=Bearer abc|x=1|y=2||", "|"]);
    }

    [Theory]
    [InlineData(401, """{"error":"invalid_client","error_description":"example/secret"}""", 1, "status 401, invalid_client")]
    [InlineData(400, """{"error":"example/secret"}""", 1, "(status 400)")]
    [InlineData(307, "", 1, "status 307")]
    [InlineData(200, "<html>", 1, "not the JSON of OAuth")]
    [InlineData(200, "[]", 1, "not the JSON of OAuth")]
    [InlineData(400, "\"Unauthorized\"", 1, "not the JSON of OAuth")]
    [InlineData(200, """{"access_token":7}""", 1, "gave no token")]
    [InlineData(200, """{"access_token":"a\u0001b=c"}""", 1, "control characters")]
    [InlineData(200, " ", 70_000, "more than 64 KiB")]
    public async Task A_bad_response_of_the_provider_is_explained_without_the_secret(int status, string body, int times, string expected)
    {
        using MockServer provider = new(context =>
        {
            (context.Response.StatusCode, context.Response.Headers.Location) = (status, "/elsewhere");
            return context.Response.WriteAsync(string.Concat(Enumerable.Repeat(body, times)), context.RequestAborted);
        });
        LinkTokens tokens = LinkTokens.Of(new() { TokenUrl = provider.Endpoint, User = "me", Password = Secret, Timeout = Eventually.Limit })!;

        LinkException failure = await Should.ThrowAsync<LinkException>(tokens.GetAsync(Ct));

        failure.Message.ShouldContain(expected);
        failure.ToString().ShouldNotContain(Secret);
    }

    [Fact]
    public async Task Connections_share_a_token_which_outlasts_an_outage_of_its_provider()
    {
        (ManualTimeProvider clock, int asked, bool isAway) = (new(), 0, false);
        LinkTokens tokens = new(Issue, clock);

        (await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => Task.Run(() => tokens.GetAsync(Ct), Ct)))).ShouldAllBe(token => token == "1");
        (await AfterAsync(minutes: 4)).ShouldBe("1");
        (await AfterAsync(minutes: 2)).ShouldBe("2");
        tokens.Forget("2");
        (await AfterAsync(minutes: 0)).ShouldBe("3");

        isAway = true;
        (await AfterAsync(minutes: 9)).ShouldBe("3");
        await Should.ThrowAsync<LinkException>(AfterAsync(minutes: 2));
        await Should.ThrowAsync<LinkException>(AfterAsync(minutes: 0));
        isAway = false;
        (await AfterAsync(minutes: 1)).ShouldBe("6");

        Task<BearerToken> Issue()
        {
            BearerToken token = new($"{Interlocked.Increment(ref asked)}", TimeSpan.FromMinutes(10));
            return isAway ? throw new LinkException("It is away.") : Task.FromResult(token);
        }

        Task<string> AfterAsync(int minutes)
        {
            clock.Advance(TimeSpan.FromMinutes(minutes));
            return tokens.GetAsync(Ct);
        }
    }

    [Fact]
    public async Task A_login_does_not_wait_for_a_hanging_provider_while_its_token_is_valid()
    {
        ManualTimeProvider clock = new();
        Task<BearerToken> answer = Task.FromResult(new BearerToken("old", TimeSpan.FromMinutes(10)));
        LinkTokens tokens = new(() => answer, clock);
        await tokens.GetAsync(Ct);
        answer = new TaskCompletionSource<BearerToken>().Task;
        clock.Advance(TimeSpan.FromMinutes(6));

        Task<string> login = tokens.GetAsync(Ct);
        clock.Advance(TimeSpan.FromSeconds(1));

        (await login.WaitAsync(Eventually.Limit, Ct)).ShouldBe("old");
    }

    private static string Decode(string token) => Encoding.UTF8.GetString(Base64Url.DecodeFromChars(token));

    private ScriptedSource Source(Func<int, SaslAuthenticateResponse> respond)
    {
        ScriptedSource source = new();
        source.On(ApiKey.SaslHandshake, call => call.ReplyAsync(new SaslHandshakeResponse()));
        source.On(ApiKey.SaslAuthenticate, call =>
        {
            _messages.Enqueue(Encoding.UTF8.GetString(call.Read<SaslAuthenticateRequest>().AuthBytes));
            return call.ReplyAsync(respond(_messages.Count));
        });
        return source;
    }
}
