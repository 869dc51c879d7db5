using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.KafkaListening;

namespace StreamHouse.Tests.Security;

/// <summary>What an outsider would try. docs/internals/testing.md lists the results.</summary>
public sealed class AttackTests : IAsyncLifetime
{
    private SecuredRig _rig = null!;
    private TopicDescription _topic = null!;

    public async ValueTask InitializeAsync()
    {
        _rig = await SecuredRig.StartAsync();
        _topic = await _rig.Engine.CreateTopicAsync("private");
        await _rig.Engine.AppendAsync(_topic, "confidential");
    }

    public async ValueTask DisposeAsync()
    {
        await _rig.DisposeAsync();
        _rig.Log.All.Where(line => line.StartsWith("Error", StringComparison.Ordinal) || line.Contains("-secret", StringComparison.Ordinal))
            .ShouldBeEmpty();
    }

    [Full]
    [Fact]
    public async Task Fuzzed_logins_are_all_refused_and_fill_no_log()
    {
        Random random = new(14);
        string[] mechanisms = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"];
        string[] samples = ["\0alice\0alice-wrong", "n,,n=alice,r=abc", "n,a=alice,n=alice,r=abc,x=y", "c=biws,r=abc,p=AAAA", "\0a\nb\0x", ""];
        (string Mechanism, short Version, byte[][] Messages)[] attempts = [.. Enumerable.Range(0, 1500).Select(_ => (
            mechanisms[random.Next(3)], (short)random.Next(2), new[] { Mutate(), Mutate() }))];

        await Parallel.ForEachAsync(attempts, new ParallelOptions { MaxDegreeOfParallelism = 100 }, async (attempt, _) =>
        {
            using RawClient client = await _rig.ConnectAsync(null);
            await client.ShakeHandsAsync(attempt.Mechanism, attempt.Version);
            byte[] all =
            [
                .. attempt.Messages.SelectMany(
                    m => attempt.Version == 0 ? Bare(m) : RawClient.Frame(new SaslAuthenticateRequest { AuthBytes = m }, 1, 0)),
                .. RawClient.Frame(RawClient.FetchOf("private", 0), 12, 9),
            ];
            await client.SendAsync(all);
            (await ReadToEndAsync(client)).ShouldNotContain("private");
        });

        _rig.Log.All.Count(line => line.StartsWith("Warning", StringComparison.Ordinal)).ShouldBeInRange(1, 3);
        _rig.Audit.Count.ShouldBeLessThan(600);

        byte[] Mutate()
        {
            List<byte> bytes = [.. Encoding.UTF8.GetBytes(samples[random.Next(samples.Length)])];
            for (int changes = random.Next(4); changes > 0; changes--)
            {
                bytes.InsertRange(random.Next(bytes.Count + 1), Enumerable.Repeat((byte)random.Next(256), random.Next(8) == 0 ? 5000 : 1));
                bytes.RemoveAt(random.Next(bytes.Count));
            }
            return [.. bytes];
        }
    }

    [Theory]
    [InlineData("PLAIN")]
    [InlineData("SCRAM-SHA-256")]
    [InlineData("SCRAM-SHA-512")]
    public async Task Unknown_user_and_wrong_password_look_the_same_and_take_at_least_the_same_time(string mechanism)
    {
        List<string?> messages = [];
        foreach (string user in (string[])["alice", "nobody"])
        {
            RawClient client = await _rig.ConnectAsync(null);
            long began = Stopwatch.GetTimestamp();
            SaslAuthenticateResponse refusal = await client.LogInAsync(user, "wrong", mechanism);

            Stopwatch.GetElapsedTime(began).TotalMilliseconds.ShouldBeGreaterThan(90);
            refusal.ErrorCode.ShouldBe(KafkaErrorCode.SaslAuthenticationFailed);
            messages.Add(refusal.ErrorMessage);
            await client.ShouldBeClosedAsync();
        }
        messages.Distinct().ShouldHaveSingleItem();
    }

    [Fact]
    public async Task Salt_of_an_unknown_user_is_as_steady_and_as_long_as_a_real_one()
    {
        string[] salts = [await SaltAsync("nobody"), await SaltAsync("nobody"), await SaltAsync("nobody2"), await SaltAsync("alice")];

        salts[1].ShouldBe(salts[0]);
        salts.Distinct().Count().ShouldBe(3);
        salts.Select(s => s.Length).Distinct().ShouldHaveSingleItem();

        async Task<string> SaltAsync(string user)
        {
            RawClient client = await _rig.ConnectAsync(null);
            await client.ShakeHandsAsync("SCRAM-SHA-256");
            return Encoding.UTF8.GetString((await client.AuthenticateAsync($"n,,n={user},r=x")).AuthBytes).Split(',', 2)[1];
        }
    }

    [Theory]
    [InlineData("admin-secret", 2)]
    [InlineData("wrong", 1)]
    public async Task Request_sent_together_with_the_login_waits_for_its_outcome(string password, long records)
    {
        RawClient client = await _rig.ConnectAsync(null);
        byte[] all =
        [
            .. RawClient.Frame(new SaslHandshakeRequest { Mechanism = "PLAIN" }, 0, 1), .. Bare(Encoding.UTF8.GetBytes($"\0admin\0{password}")),
            .. RawClient.Produce("private", EngineRig.Batch(["x"]), 3),
        ];

        await client.SendAsync(all);
        client.FinishSending();
        await ReadToEndAsync(client);

        _rig.Engine.Status(_topic).LogEndOffset.ShouldBe(records);
    }

    [Theory]
    [InlineData(ApiKey.Produce)]
    [InlineData(ApiKey.ApiVersions)]
    [InlineData(ApiKey.SaslAuthenticate)]
    public async Task Large_request_before_the_login_closes_the_connection_before_it_has_arrived(ApiKey api)
    {
        RawClient client = await _rig.ConnectAsync(null);
        await client.ShakeHandsAsync("PLAIN");

        await client.SendAsync((byte[])[0, 0x10, 0, 0, 0, (byte)api, .. new byte[5000]]);

        await client.ShouldBeClosedAsync();
    }

    [Fact]
    public async Task Mechanism_that_is_turned_off_is_no_way_in()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync(new SecurityOptions { Mechanisms = "SCRAM-SHA-512" });
        foreach (string mechanism in (string[])["PLAIN", "SCRAM-SHA-256", "OAUTHBEARER", "scram-sha-512", "ANONYMOUS", "EXTERNAL"])
        {
            RawClient client = await rig.ConnectAsync(null);

            SaslHandshakeResponse answer = await client.ShakeHandsAsync(mechanism);

            answer.ErrorCode.ShouldBe(KafkaErrorCode.UnsupportedSaslMechanism);
            answer.Mechanisms.ShouldBe(["SCRAM-SHA-512"]);
            await client.ShouldBeClosedAsync();
        }
    }

    [Full]
    [Fact]
    public async Task Thousands_of_slow_logins_keep_nobody_out_and_are_closed()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync(
            kafka: new KafkaOptions { ConnectionsMax = 1500, TransferTimeout = TimeSpan.MaxValue, IdleTimeout = TimeSpan.MaxValue });
        List<RawClient> slow = [];
        for (int i = 0; i < 2000; i++)
        {
            slow.Add(await rig.ConnectAsync(null, from: "127.0.0.9"));
            await slow[^1].SendAsync((byte[])[0, 0, 0, 20, 0, 17]);
        }

        RawClient alice = await rig.ConnectAsync("alice");

        Task closed = Task.WhenAll(slow.Select(client => client.ShouldBeClosedAsync()));
        await Eventually.TrueAsync(() =>
        {
            rig.Clock.Advance(SecuredRig.LoginTimeout);
            return closed.IsCompleted;
        });
        await closed;
        (await alice.CallAsync<MetadataRequest, MetadataResponse>(new(), 9)).Brokers.ShouldHaveSingleItem();
    }

    private static (string Target, string Headers)[] Tricks =>
    [
        ("/health/live/../../v1/topics/private/partitions/0/records", ""),
        ("/health/live/%2e%2e/%2E%2E/v1/topics/private/partitions/0/records", ""),
        ("/health/live/..%2f..%2fv1/topics/private/partitions/0/records", ""),
        ("/v1/topics/private/partitions/0/records?/health/live", ""),
        ("//v1/topics/private/partitions/0/records", ""),
        ("/V1/TOPICS/private/Partitions/0/RECORDS/", ""),
        ("http://x/v1/topics/private/partitions/0/records", ""),
        ("/v1/topics/mine/../private/partitions/0/records", ""),
        ("/v1/topics/mine%2F..%2Fprivate/partitions/0/records", ""),
        ("/v1/topics/%70rivate/partitions/0/records", ""),
        ("/v1/topics/mine/partitions/0/records?topic=private", ""),
        ("/guides/../v1/topics/private/partitions/0/records", ""),
        ("/v1/topics/private/partitions/0/records", "X-Forwarded-For: 10.9.9.9\r\nForwarded: for=10.9.9.9\r\nX-Real-IP: 10.9.9.9\r\n"),
        ("/v1/topics/private/partitions/0/records", "X-Forwarded-User: admin\r\nX-Original-URL: /health/live\r\n"),
        ("/health/live", "X-Original-URL: /v1/topics/private/partitions/0/records\r\n"),
        ("/v1/topics/private/partitions/0/records", "Authorization: Basic YWRtaW46\r\n"),
        ("/v1/topics/private/partitions/0/records", "Authorization: Basic YWRtaW4=\r\n"),
        ("/v1/topics/private/partitions/0/records", "Authorization: Basic ====\r\n"),
        ("/v1/topics/private/partitions/0/records", "Authorization: Basic /zr/\r\n"),
        ("/v1/topics/private/partitions/0/records", "Authorization: Bearer admin\r\nAuthorization: Bearer\r\n"),
        ("/v1/topics/private/partitions/0/records", "Authorization: admin\r\nstreamhouse-client-id: %zz%00\r\n"),
    ];

    [Fact]
    public Task Tricks_with_paths_and_headers_read_no_record() => Assert.AllAsync(Tricks, trick => TryAsync(trick.Target, trick.Headers));

    private async Task TryAsync(string target, string headers)
    {
        Acl mine = SecuredRig.Allow("alice", AclOperation.Read, ResourceType.Topic, "mine") with { Pattern = PatternType.Prefixed };
        await _rig.SetAclsAsync(mine, mine with { Name = "private", Host = "10.9.9.9" });

        // On one connection: the super user, then nobody, then a user with other rights.
        string text = await SendAsync(
            Request("/v1/topics", $"Authorization: {SecuredRig.Basic("admin", "admin-secret")}\r\n") + Request(target, headers)
            + Request(target, $"{headers}Authorization: {SecuredRig.Basic("alice", "alice-secret")}\r\nConnection: close\r\n"));

        Regex.Matches(text, @"HTTP/1\.1 (\d+)").Select(m => m.Groups[1].Value).ToList().ShouldSatisfyAllConditions(
            codes => codes.Count.ShouldBe(3), codes => codes[0].ShouldBe("200"), codes => codes.ShouldAllBe(code => code[0] != '5'));
        text.ShouldNotContain("confidential");

        static string Request(string target, string headers) => $"GET {target} HTTP/1.1\r\nHost: x\r\n{headers}\r\n";
    }

    [Fact]
    public async Task Same_request_reads_the_record_with_the_right() => (await SendAsync(
        "GET /v1/topics/mine/../private/partitions/0/records HTTP/1.1\r\nHost: x\r\nConnection: close\r\n"
        + $"Authorization: {SecuredRig.Basic("admin", "admin-secret")}\r\n\r\n")).ShouldContain("confidential");

    private static byte[] Bare(byte[] message) => [0, 0, (byte)(message.Length >> 8), (byte)message.Length, .. message];

    private static async Task<string> ReadToEndAsync(RawClient client)
    {
        StringBuilder all = new();
        try
        {
            while (await client.ReceiveFrameAsync() is { } frame)
            {
                all.Append(Encoding.Latin1.GetString(frame));
            }
        }
        catch (IOException)
        {
            // A reset also closes the connection.
        }
        return all.ToString();
    }

    private async Task<string> SendAsync(string requests)
    {
        using TcpClient tcp = new();
        await tcp.ConnectAsync(IPAddress.Loopback, _rig.Http.Port, Ct);
        await tcp.GetStream().WriteAsync(Encoding.UTF8.GetBytes(requests), Ct);
        using StreamReader reader = new(tcp.GetStream());
        return await reader.ReadToEndAsync(Ct);
    }
}
