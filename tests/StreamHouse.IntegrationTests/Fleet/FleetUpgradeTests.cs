using StreamHouse.IntegrationTests.Audits;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Clusters;
using StreamHouse.IntegrationTests.Releases;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Objects;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>Three agents of the latest release that hold replicas, and an API server without a peer port.</summary>
[Collection(AuditSuite.Name)]
public sealed class FleetUpgradeTests(ITestOutputHelper output) : UpgradeTest
{
    private readonly S3Mock _bucket = new();

    [Fact]
    [Long("It builds the latest release, and restarts real servers.")]
    public async Task Fleet_of_the_latest_release_is_upgraded_server_by_server_under_load()
    {
        string old = await Versions.BuildLatestAsync();
        Site.Shared.AddRange(
        [
            "Mode=Distributed", "Cluster:Seeds", "Cluster:Voters", "Peers:SecretPath", $"Postgres:Url={await PostgresServer.CreateDatabaseAsync()}",
            "ShutdownTimeout", "StartTimeout=2m", .. ClusterSite.SettingsOf(_bucket),
        ]);
        await StartAsync("api", old);
        await Task.WhenAll(Site.Seeds.Select(name => StartAsync(name, old)));
        string create = $"topic create {KafkaLoad.Topic} --partitions {KafkaLoad.Partitions} --durability quorum";
        await Eventually.TrueAsync(async () => (await CliRun.RunAsync(Servers["a"].Grpc, create.Split(' '))).ExitCode == 0);
        await using KafkaLoad load = new(Bootstrap);
        await load.ProgressAsync();

        foreach (string name in (string[])["a", "api", "b", "c"])
        {
            (await Servers[name].StopAsync()).ShouldBe(0);
            await StartAsync(name, ServerProcess.Executable);
            await CheckAsync();
            await load.ProgressAsync();
        }

        output.WriteLine($"The group has read {await load.AuditAsync()} acknowledged records.");
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _bucket.Dispose();
    }

    private async Task StartAsync(string name, string program)
    {
        string endpoints = Path.Combine(Directory.CreateDirectory(Site.PathOf(name)).FullName, "endpoints.json");
        string[] own = name == "api" ? ["Role=Api", "Peers:Port"] : ["Cluster:HoldsReplicas=true", $"KafkaPort={KafkaPorts[name]}"];
        await LaunchAsync(name, program, [$"EndpointsFile={endpoints}", .. own]);
    }

    // Each server reaches all others, and all replicas are in sync.
    private async Task CheckAsync()
    {
        foreach (ServerProcess server in Servers.Values)
        {
            await UntilHealthyAsync(server);
            await Eventually.ValueAsync(() => CliRun.RunAsync(server.Grpc, "health"), run => run.ExitCode == 0, explain: run => run.Output);
            (await CliRun.RunAsync(server.Grpc, "group", "describe", KafkaLoad.Topic)).ExitCode.ShouldBe(0);
        }
    }
}
