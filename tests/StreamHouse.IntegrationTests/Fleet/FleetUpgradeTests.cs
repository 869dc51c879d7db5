using System.Net;
using StreamHouse.IntegrationTests.Audits;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Clusters;
using StreamHouse.IntegrationTests.Releases;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Objects;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>Three agents of the latest release that hold replicas, and an API server without a peer port.</summary>
[Collection(AuditSuite.Name)]
public sealed class FleetUpgradeTests(ITestOutputHelper output) : IAsyncDisposable
{
    private readonly S3Mock _bucket = new();
    private readonly ClusterSite _site = TestSite.Busy.CreateClusterSite(voters: 3);
    private readonly Dictionary<string, ServerProcess> _servers = [];
    private readonly List<(string Name, ServerProcess Process)> _runs = [];
    private readonly Dictionary<string, int> _kafkaPorts = "abc".ToDictionary(name => $"{name}", _ => FreePorts.Next());

    [Fact]
    [Long("It builds the latest release, and restarts real servers.")]
    public async Task Fleet_of_the_latest_release_is_upgraded_server_by_server_under_load()
    {
        string old = await Versions.BuildLatestAsync();
        _site.Shared.AddRange(
        [
            "Mode=Distributed", "Cluster:Seeds", "Cluster:Voters", "Peers:SecretPath", $"Postgres:Url={await PostgresServer.CreateDatabaseAsync()}",
            "ShutdownTimeout", "StartTimeout=2m", .. ClusterSite.SettingsOf(_bucket),
        ]);
        await StartAsync("api", old);
        await Task.WhenAll(_site.Seeds.Select(name => StartAsync(name, old)));
        await Eventually.TrueAsync(async () => (await CliRun.RunAsync(
            _servers["a"].Grpc, "topic", "create", KafkaLoad.Topic, "--partitions", $"{KafkaLoad.Partitions}", "--durability", "quorum")).ExitCode == 0);
        await using KafkaLoad load = new(string.Join(',', _kafkaPorts.Values.Select(port => $"127.0.0.1:{port}")));
        await load.ProgressAsync();

        foreach (string name in (string[])["a", "api", "b", "c"])
        {
            (await _servers[name].StopAsync()).ShouldBe(0);
            await StartAsync(name, ServerProcess.Executable);
            await CheckAsync();
            await load.ProgressAsync();
        }

        output.WriteLine($"The group has read {await load.AuditAsync()} acknowledged records.");
    }

    public async ValueTask DisposeAsync()
    {
        foreach ((string name, ServerProcess process) in _runs)
        {
            await process.DisposeAsync();
            output.WriteLine($"--- a run of {name}\n{process.Log}");
        }
        _site.Dispose();
        _bucket.Dispose();
    }

    private async Task StartAsync(string name, string program)
    {
        string endpoints = Path.Combine(Directory.CreateDirectory(_site.PathOf(name)).FullName, "endpoints.json");
        string[] own = name == "api" ? ["Role=Api", "Peers:Port"] : ["Cluster:HoldsReplicas=true", $"KafkaPort={_kafkaPorts[name]}"];
        ServerProcess process = _site.NodeOf(name, [$"EndpointsFile={endpoints}", .. own]).LaunchProcess(shell: $"exec '{program}' \"$@\"");
        _runs.Add((name, _servers[name] = process));
        await process.WaitUntilReadyAsync();
    }

    // Each server reaches all others, and all replicas are in sync.
    private async Task CheckAsync()
    {
        foreach (ServerProcess server in _servers.Values)
        {
            using HttpClient http = new() { BaseAddress = server.Http };
            await Eventually.ValueAsync(() => http.GetAsync(new Uri("/health/ready", UriKind.Relative)), answer => answer.StatusCode == HttpStatusCode.OK);
            await Eventually.ValueAsync(() => CliRun.RunAsync(server.Grpc, "health"), run => run.ExitCode == 0, explain: run => run.Output);
            (await CliRun.RunAsync(server.Grpc, "group", "describe", KafkaLoad.Topic)).ExitCode.ShouldBe(0);
        }
    }
}
