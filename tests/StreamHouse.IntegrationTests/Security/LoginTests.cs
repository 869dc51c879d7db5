using System.Net;
using System.Text.Json;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Kafka;
using StreamHouse.Tests.Security;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Security;

/// <summary>Real clients log in to a real server over TLS, by each mechanism that they have.</summary>
public sealed class LoginTests : IAsyncLifetime
{
    private static readonly string[] Mechanisms = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER", "certificate"];

    private readonly string _folder = Directory.CreateTempSubdirectory("streamhouse-logins-").FullName;
    private readonly TestIssuer _issuer = new();
    private SecuredServer _server = null!;

    private string Authority => $"{_folder}/ca.pem";

    public async ValueTask InitializeAsync()
    {
        using TestAuthority authority = new(_folder, "ca") { Address = IPAddress.Loopback };
        authority.Issue("server");
        authority.Issue("alice");
        await File.WriteAllTextAsync($"{_folder}/keys.json", _issuer.Keys);
        _server = await SecuredServer.StartAsync(TestSite.Quiet.With(
            $"TlsCertificatePath={_folder}/server.pem", $"TlsKeyPath={_folder}/server.key", $"TlsAuthorityPath={Authority}",
            "Security:CertificatesOptional=true", "Security:CertificateRules=RULE:^CN=([a-z]+)$/$1/", $"Security:TokenKeys={_folder}/keys.json",
            $"Security:TokenIssuer={TestIssuer.Name}", $"Security:TokenAudience={TestIssuer.Audience}"));
        await _server.Admin.Admin.CreateTopicAsync(new NewTopic("t") { Partitions = 1 });
        await _server.Admin.Security.AddAclsAsync(
        [
            new("User:alice", AccessOperation.Write, AccessResource.Topic, "t"), new("User:alice", AccessOperation.Read, AccessResource.Topic, "t"),
            new("User:alice", AccessOperation.Read, AccessResource.Group, "g"),
        ]);
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _issuer.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Kafka_clients_log_in_by_each_mechanism()
    {
        await KafkaTools.RequireAsync();
        string plan = JsonSerializer.Serialize(new
        {
            bootstrap = _server.Running.Kafka, authority = Authority, certificate = $"{_folder}/alice.pem", key = $"{_folder}/alice.key",
            token = _issuer.Issue("alice"), mechanisms = Mechanisms,
        });
        string[][] clients =
        [
            ["/usr/bin/python3", "logins.py", "confluent"], ["LD_LIBRARY_PATH=librdkafka-2.16", "/usr/bin/python3", "logins.py", "confluent"],
            ["/usr/bin/python3", "logins.py", "kafka-python"], ["node", "logins.cjs", "kafkajs"],
        ];

        ToolRun[] runs = await Task.WhenAll(clients.Select(client => Tool.RunAsync("env", [.. client, plan], "", ClientProcess.Folder)));

        foreach ((string[] client, ToolRun run) in clients.Zip(runs))
        {
            run.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).ShouldBe(Mechanisms, $"{string.Join(' ', client)}: {run.Error}");
        }
    }

    [Fact]
    public async Task Dotnet_client_and_streamctl_log_in_by_password_token_and_certificate()
    {
        await File.WriteAllTextAsync($"{_folder}/token", _issuer.Issue("alice"));
        await File.WriteAllTextAsync($"{_folder}/password", "alice-secret\n");
        (string Method, StreamHouseClientOptions Options, string[] Arguments)[] ways =
        [
            ("password", new() { Login = SecuredServer.LoginOf("alice") }, ["--user", "alice", "--password-file", $"{_folder}/password"]),
            ("token", new() { Login = new() { Token = _issuer.Issue("alice") } }, ["--token-file", $"{_folder}/token"]),
            ("certificate", new() { TlsCertificatePath = $"{_folder}/alice.pem", TlsKeyPath = $"{_folder}/alice.key" },
                ["--tls-cert", $"{_folder}/alice.pem", "--tls-key", $"{_folder}/alice.key"]),
        ];

        foreach ((string method, StreamHouseClientOptions options, string[] arguments) in ways)
        {
            await using StreamHouseClient client = new(options with { Addresses = [_server.Running.Grpc.ToString()], TlsAuthorityPath = Authority });
            await using Producer producer = client.CreateProducer();
            await producer.SendAsync("t", default, "x"u8.ToArray());
            (await client.Security.WhoAmIAsync()).ShouldBe(new ClientIdentity("alice", method, IsSuperUser: false, ServerHasLogins: true));
            (await CliRun.RunAsync(_server.Running.Grpc, ["user", "whoami", "--tls-ca", Authority, .. arguments])).Lines
                .ShouldBe([$"alice (login: {method})"]);
        }

        using TestAuthority stranger = new(_folder, "stranger");
        (string certificate, string key) = stranger.Issue("admin");
        (await CliRun.RunAsync(_server.Running.Grpc, "user", "whoami", "--tls-ca", Authority, "--tls-cert", certificate, "--tls-key", key))
            .ExitCode.ShouldNotBe(0);
        await Eventually.TrueAsync(
            async () => (await File.ReadAllTextAsync($"{_server.Running.DataFolder}/audit.jsonl"))
                .Contains("\"failed\",\"user\":\"\",\"resource\":\"Certificate\"", StringComparison.Ordinal),
            "The refused certificate is in the audit log");
    }
}
