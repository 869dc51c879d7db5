using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Services.Starting;
using StreamHouse.Tests.Objects;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Objects;

/// <summary>The start of the real program, against mocks of S3 and of the services that issue AWS credentials.</summary>
public sealed class BucketStartTests : IDisposable
{
    private const string Role = "arn:aws:iam::123456789012:role/streamhouse";

    private readonly string _home = Directory.CreateTempSubdirectory("streamhouse-test-").FullName;
    private readonly S3Mock _s3 = new();
    private readonly MockServer _issuer;
    private readonly Dictionary<string, string> _environment;
    private volatile int _issuerStatus = 200;

    public BucketStartTests()
    {
        _issuer = new MockServer(IssueAsync);
        _environment = new()
        {
            ["HOME"] = _home, ["STREAMHOUSE_BUCKET"] = "mock", ["AWS_ALLOW_HTTP"] = "true", ["AWS_EC2_METADATA_DISABLED"] = "true",
            ["AWS_ENDPOINT_URL_S3"] = _s3.Endpoint, ["AWS_ENDPOINT_URL"] = _issuer.Endpoint,
            ["AWS_DEFAULT_REGION"] = "eu-north-1", ["AWS_MAX_ATTEMPTS"] = "1",

            // A request that ignored these endpoints would still stay on this machine.
            ["HTTPS_PROXY"] = _issuer.Endpoint, ["https_proxy"] = _issuer.Endpoint,
        };
    }

    [Theory]
    [InlineData("AssumeRoleWithWebIdentity")]
    [InlineData("AssumeRole")]
    [InlineData("SSO")]
    [Long("It starts processes for a rare setting or fault.")]
    public async Task Requests_are_signed_with_the_issued_credentials(string kind)
    {
        Use(kind);

        await using ServerProcess server = await TestSite.Busy.StartProcessAsync(_environment);

        _s3.Calls.ShouldContain(c => c.Method == "PUT");
        foreach (S3Mock.Call call in _s3.Calls)
        {
            call.Headers["Authorization"].ShouldMatch($@"Credential={kind}/\d+/eu-north-1/s3/");
            call.Headers["x-amz-security-token"].ShouldBe("session");
        }
        server.Log.ShouldNotContain("Object store:");
    }

    [Fact]
    [Long("It starts processes for a rare setting or fault.")]
    public async Task The_start_waits_while_STS_is_down_and_ends_when_it_refuses()
    {
        Use("AssumeRoleWithWebIdentity");
        _issuerStatus = 503;
        await using ServerProcess server = TestSite.Busy.With("StartTimeout=10m").LaunchProcess(_environment);
        await server.WaitForLogAsync("Cannot start yet");

        _issuerStatus = 403;

        (await server.WaitForExitAsync()).ShouldBe(ExitCode.ObjectStoreUnusable, server.Log);
        server.Log.ShouldContain(
            "(AWS_WEB_IDENTITY_TOKEN_FILE, AWS_ROLE_ARN): 403 AccessDenied: The role does not trust you", customMessage: server.Log);
        _s3.Calls.ShouldBeEmpty();
    }

    [Fact]
    public async Task Missing_credentials_are_not_blamed_on_the_network()
    {
        string log = await RefusedAsync(ExitCode.ObjectStoreUnusable);

        log.ShouldContain("Cannot get credentials", customMessage: log);
        log.ShouldContain("Unable to find the \"default\" profile", customMessage: log);
        log.ShouldNotContain("Cannot start yet");
    }

    [Fact]
    public async Task A_store_that_ignores_conditions_is_refused_and_keeps_no_probe()
    {
        Use("keys");
        _s3.Habit = call =>
        {
            call.Headers.Remove("If-None-Match");
            return null;
        };

        (await RefusedAsync(ExitCode.ObjectStoreUnusable)).ShouldContain("ignores conditional writes");
        _s3.Keys.ShouldNotContain(key => key.Contains("probes", StringComparison.Ordinal));

        // The next server has a new database, so it does not own the bucket.
        int before = _s3.Calls.Count;
        await RefusedAsync(ExitCode.DataRefused);
        _s3.Calls.Skip(before).ShouldAllBe(c => c.Method == "GET");
    }

    [Fact]
    public async Task A_503_for_the_probe_does_not_prevent_the_start_and_Azure_is_not_loaded()
    {
        Use("keys");
        _s3.Habit = call => call.Key.Contains("/probes/", StringComparison.Ordinal) ? S3Mock.Error(503, "SlowDown") : null;

        // Only the program that is not a single file maps each assembly under its name.
        await using ServerProcess server = await TestSite.Busy
            .StartProcessAsync(_environment, shell: $"exec '{Path.Combine(AppContext.BaseDirectory, "streamhouse")}' \"$@\"");

        server.Log.ShouldContain("503 SlowDown");
        string[] loaded = [.. File.ReadLines($"/proc/{server.Id}/maps").Select(line => Path.GetFileName(line))];
        loaded.ShouldContain("AWSSDK.S3.dll");
        loaded.Where(name => name.StartsWith("Azure.", StringComparison.Ordinal) || name == "Microsoft.Identity.Client.dll").ShouldBeEmpty();
    }

    public void Dispose()
    {
        _s3.Dispose();
        _issuer.Dispose();
        Directory.Delete(_home, recursive: true);
    }

    private async Task<string> RefusedAsync(int exitCode)
    {
        await using ServerProcess server = TestSite.Busy.LaunchProcess(_environment);
        (await server.WaitForExitAsync()).ShouldBe(exitCode, server.Log);
        server.Log.ShouldNotContain("Ready ");
        return server.Log;
    }

    private void Use(string kind)
    {
        switch (kind)
        {
            case "AssumeRoleWithWebIdentity":
                (_environment["AWS_WEB_IDENTITY_TOKEN_FILE"], _environment["AWS_ROLE_ARN"]) = (Write("token", "the-pods-token"), Role);
                break;
            case "AssumeRole":
                Write(".aws/credentials", "[base]\naws_access_key_id = base\naws_secret_access_key = hidden\n");
                Write(".aws/config", $"[profile server]\nrole_arn = {Role}\nsource_profile = base\n");
                _environment["AWS_PROFILE"] = "server";
                break;
            case "SSO":
                Write(".aws/config", "[default]\nsso_session = work\nsso_account_id = 123456789012\nsso_role_name = streamhouse\n"
                    + "[sso-session work]\nsso_region = eu-north-1\nsso_start_url = https://start.example.org\n");
#pragma warning disable CA5350 // The AWS CLI names the file of a login like this.
                string login = Convert.ToHexStringLower(SHA1.HashData("work"u8));
#pragma warning restore CA5350
                Write($".aws/sso/cache/{login}.json",
                    """{"accessToken":"login","expiresAt":"2099-01-01T00:00:00Z","region":"eu-north-1","startUrl":"https://start.example.org"}""");
                break;
            default:
                (_environment["AWS_ACCESS_KEY_ID"], _environment["AWS_SECRET_ACCESS_KEY"]) = ("key", "hidden");
                break;
        }
    }

    private string Write(string name, string text)
    {
        string path = Path.Combine(_home, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        return path;
    }

    // The access key of the issued credentials is the name of the action.
    private async Task IssueAsync(HttpContext context)
    {
        DateTimeOffset expires = DateTimeOffset.UtcNow.AddHours(1);
        if (context.Request.Headers["x-amz-sso_bearer_token"] == "login")
        {
            await context.Response.WriteAsJsonAsync(new
            {
                roleCredentials = new
                {
                    accessKeyId = "SSO",
                    secretAccessKey = "hidden",
                    sessionToken = "session",
                    expiration = expires.ToUnixTimeMilliseconds(),
                },
            });
            return;
        }
        IFormCollection form = await context.Request.ReadFormAsync();
        bool isTrusted = form["RoleArn"] == Role
            && (form["WebIdentityToken"] == "the-pods-token"
                || context.Request.Headers.Authorization.ToString().Contains("=base/", StringComparison.Ordinal));
        string action = form["Action"].ToString();
        context.Response.StatusCode = isTrusted ? _issuerStatus : 403;
        await context.Response.WriteAsync(context.Response.StatusCode switch
        {
            200 => $"<{action}Response><{action}Result><Credentials><AccessKeyId>{action}</AccessKeyId><SecretAccessKey>hidden</SecretAccessKey>"
                + $"<SessionToken>session</SessionToken><Expiration>{expires.UtcDateTime:O}</Expiration></Credentials>"
                + $"<AssumedRoleUser><Arn>{Role}</Arn></AssumedRoleUser></{action}Result></{action}Response>",
            403 => "<ErrorResponse><Error><Code>AccessDenied</Code><Message>The role does not trust you</Message></Error></ErrorResponse>",
            _ => "<ErrorResponse><Error><Code>ServiceUnavailable</Code><Message>Later</Message></Error></ErrorResponse>",
        });
    }
}
