using Grpc.Core;
using Grpc.Net.Client;
using StreamHouse.IntegrationTests.Http;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Server;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Services.Starting;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>Servers of a fleet with certificates. Their clients need none.</summary>
public sealed class PeerTlsTests(S3Server s3) : FolderTest, IClassFixture<S3Server>
{
    [Fact]
    [Long("It starts a fleet of its own.")]
    public async Task Api_server_needs_a_certificate_to_forward_records_and_both_sides_say_so()
    {
        using TestAuthority authority = new(Folder, "authority");
        string database = await PostgresServer.CreateDatabaseAsync();
        await using ServerProcess agent = await StartAsync(database, "agent", authority);
        await using ServerProcess api = await StartAsync(database, "api", authority, "Role=Api");
        await using ServerProcess stranger = await StartAsync(database, "stranger", null, "Role=Api");
        using GrpcChannel trusted = GrpcChannel.ForAddress(api.Grpc);
        using GrpcChannel refused = GrpcChannel.ForAddress(stranger.Grpc);
        agent.Log.ShouldContain("The port for other servers listens on https://127.0.0.1:");

        string topic = await trusted.CreateTopicAsync();
        using HttpCalls trustedHttp = new(api.Http);
        await trustedHttp.UntilLedAsync();
        await trusted.ProduceAsync(topic, 0, "a", "b");
        (await trusted.FetchAsync(topic, 0, 0)).ShouldBe([(0L, "a"), (1L, "b")]);

        RpcException error = await Should.ThrowAsync<RpcException>(() => refused.ProduceAsync(topic, 0, "c"));
        error.Status.Detail.ShouldContain("Peers:TlsCertificatePath");
        await stranger.WaitForLogAsync("If it has Peers:TlsCertificatePath, this server needs that too");
        await agent.WaitForLogAsync("as a server of this fleet: ");
        using HttpCalls http = new(stranger.Http);
        await http.UntilFailingAsync(["agents"]);
        (await api.StopAsync()).ShouldBe(ExitCode.Success, api.Log);
    }

    [Fact]
    [Long("It starts a fleet of its own.")]
    public async Task File_replaces_the_key_of_a_running_fleet()
    {
        string secret = Path.Combine(Folder, "secret");
        await File.WriteAllTextAsync($"{secret}.next", "the first secret of this fleet");
        string database = await PostgresServer.CreateDatabaseAsync();
        await using ServerProcess agent = await StartAsync(database, "agent", null, $"Peers:SecretPath={secret}");
        await using ServerProcess api = await StartAsync(database, "api", null, "Role=Api", $"Peers:SecretPath={secret}");
        await using ServerProcess former = await StartAsync(database, "former", null, "Role=Api");
        using GrpcChannel withFile = GrpcChannel.ForAddress(api.Grpc);
        using GrpcChannel withStoredKey = GrpcChannel.ForAddress(former.Grpc);
        using HttpCalls apiHttp = new(api.Http), formerHttp = new(former.Http);
        string topic = await withStoredKey.CreateTopicAsync();
        await formerHttp.UntilLedAsync();
        await withStoredKey.ProduceAsync(topic, 0, "a");

        await agent.WaitForLogAsync("now accepts the secret in");
        File.Move($"{secret}.next", secret);
        await agent.WaitForLogAsync("now accepts only the secret");
        await api.WaitForLogAsync("now accepts only the secret");

        await formerHttp.UntilFailingAsync(["agents"]);
        await agent.WaitForLogAsync("has another secret");
        await apiHttp.UntilLedAsync();
        await withFile.ProduceAsync(topic, 0, "b");
        (await withFile.FetchAsync(topic, 0, 0)).ShouldBe([(0L, "a"), (1L, "b")]);
    }

    [Fact]
    public async Task Expired_certificate_ends_the_start()
    {
        using TestAuthority authority = new(Folder, "authority");
        (string certificate, string key) = authority.Issue("old", TimeSpan.FromDays(-2), TimeSpan.FromDays(-1));
        await using ServerProcess server = TestSite.Busy
            .LaunchProcess(
                new Dictionary<string, string>(s3.Environment) { ["DATABASE_URL"] = "postgres://nowhere" },
                args: SettingsOf("old", certificate, key, authority.Path));

        (await server.WaitForExitAsync()).ShouldBe(ExitCode.InvalidConfiguration, server.Log);
        server.Log.ShouldContain("old.pem' is valid from");
    }

    private async Task<ServerProcess> StartAsync(string database, string name, TestAuthority? authority, params string[] settings)
    {
        string folder = Directory.CreateDirectory(Path.Combine(Folder, $"{name}-data")).FullName;
        (string certificate, string key) = authority?.Issue(name) ?? ("", "");
        return await TestSite.Busy.In(folder)
            .With(settings.Append($"EndpointsFile={folder}/endpoints.json"))
            .StartProcessAsync(
                new Dictionary<string, string>(s3.Environment) { ["DATABASE_URL"] = database },
                args: SettingsOf(name, certificate, key, authority?.Path ?? ""));
    }

    private static IEnumerable<string> SettingsOf(string name, string certificate, string key, string authority) =>
        new[]
        {
            "Mode=Distributed", $"Cluster:AgentId={name}", "Peers:Port=0", $"Peers:TlsCertificatePath={certificate}", $"Peers:TlsKeyPath={key}",
            $"Peers:TlsAuthorityPath={authority}",
        }.SelectMany(s => new[] { "--set", s });
}
