using System.Net;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Records;
using StreamHouse.Services.Starting;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Telemetry;

[Long("It starts a fleet of its own.")]
public sealed class FleetTraceTests(S3Server s3) : FolderTest, IClassFixture<S3Server>
{
    [Fact]
    public async Task Trace_follows_a_record_across_the_hop_of_a_fleet_with_mutual_TLS_everywhere()
    {
        using TestAuthority fleet = new(Folder, "fleet");
        using TestAuthority clients = new(Folder, "clients") { Address = IPAddress.Loopback };
        (string certificate, string key) = clients.Issue("any");
        string[] tls = [$"TlsCertificatePath={certificate}", $"TlsKeyPath={key}", $"TlsAuthorityPath={clients.Path}"];
        await using OtlpReceiver collector = new(isGrpc: true);
        Dictionary<string, string> environment = new(s3.Environment.Concat(await collector.StartAsync()))
        {
            ["DATABASE_URL"] = await PostgresServer.CreateDatabaseAsync(),
        };
        await using ServerProcess agent = await StartAsync(environment, "agent", fleet, tls);
        await using ServerProcess api = await StartAsync(environment, "api", fleet, [.. tls, "Role=Api"]);
        await using StreamHouseClient client = new(new StreamHouseClientOptions
        {
            Addresses = [api.Grpc.ToString()], TlsAuthorityPath = clients.Path, TlsCertificatePath = certificate, TlsKeyPath = key,
            CallTimeout = TimeSpan.FromMinutes(1),
        });
        await client.Admin.CreateTopicAsync(new NewTopic("t") { Partitions = 1 });
        await using Producer producer = client.CreateProducer();
        string context = $"00-{1:x32}-{7:x16}-01";

        // The first record may need several attempts, and each has its own spans.
        await producer.SendAsync("t", default, "first"u8);
        await producer.SendAsync("t", default, "traced"u8, TraceHeaders.Create(context, null));

        (await collector.FollowAsync(context, "produce t", "forward")).Resource.ShouldContain("service.instance.id=api");
        (await collector.FollowAsync(context, "produce t", "forward", "produce t", "upload")).Resource.ShouldContain("service.instance.id=agent");
        (await collector.FollowAsync(context, "produce t", "forward", "produce t", "commit")).Resource.ShouldContain("service.name=streamhouse");
        (await api.StopAsync()).ShouldBe(ExitCode.Success, api.Log);
        api.Log.ShouldNotContain("export fails");
        agent.Log.ShouldNotContain("as a client of Grpc", customMessage: "Servers watch each other's gRPC port without a handshake.");
    }

    private Task<ServerProcess> StartAsync(Dictionary<string, string> environment, string name, TestAuthority fleet, string[] more)
    {
        string folder = Directory.CreateDirectory(Path.Combine(Folder, name)).FullName;
        (string certificate, string key) = fleet.Issue(name);
        string[] settings =
        [
            "Mode=Distributed", $"Cluster:AgentId={name}", $"EndpointsFile={folder}/endpoints.json", "Peers:Port=0",
            $"Peers:TlsCertificatePath={certificate}", $"Peers:TlsKeyPath={key}", $"Peers:TlsAuthorityPath={fleet.Path}", .. more,
        ];
        return TestSite.Busy.In(folder).With(settings).StartProcessAsync(environment);
    }
}
