using System.Net;
using Confluent.Kafka;
using StreamHouse.Hosting.Peers.Release060;
using StreamHouse.IntegrationTests.Audits;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Releases;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Clusters;

/// <summary>Follows "Upgrade" in docs/operate/cluster.md, from the latest release.</summary>
[Collection(AuditSuite.Name)]
public sealed class ClusterUpgradeTests(ITestOutputHelper output) : UpgradeTest
{
    private int _topics;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Long("It builds the latest release, and restarts real nodes.")]
    public async Task Cluster_of_the_latest_release_is_upgraded_node_by_node_under_load(bool hasCertificates)
    {
        using TestAuthority authority = new(Site.PathOf(), "authority");
        (string certificate, string key) = authority.Issue("node");
        Site.Shared.AddRange(
            hasCertificates ? [$"Peers:TlsCertificatePath={certificate}", $"Peers:TlsKeyPath={key}", $"Peers:TlsAuthorityPath={authority.Path}"] : []);
        string old = await Versions.BuildLatestAsync();
        Site.Shared.AddRange(["LocalUploads:FlushInterval=2s", "ShutdownTimeout", "StartTimeout=2m"]);
        await Task.WhenAll(Site.Seeds.Select(name => StartAsync(name, old)));
        await StartAsync("api", old);
        await RunAsync("a", $"topic create {KafkaLoad.Topic} --partitions {KafkaLoad.Partitions}");
        await using KafkaLoad load = new(Bootstrap);
        await load.ProgressAsync();
        await RunAsync("a", $"queue create {KafkaLoad.Topic} workers");
        string leader = (await RunAsync("a", "node list --output json")).Json.GetProperty("leader").GetString()!;
        (string first, string last) = (Site.Seeds.First(name => name != leader), Site.Seeds.Last(name => name != leader));

        await RestartAsync(first, ServerProcess.Executable, asked: null);
        await CheckAsync(load);
        await KillAsync(leader, ServerProcess.Executable, asked: first);
        await CheckAsync(load);

        // An empty folder gets the metadata as a file. It learns from an upgraded node that the cluster has older ones.
        await RestartAsync(first, ServerProcess.Executable, asked: first, wipes: true);
        await RestartAsync(last, old, asked: first, wipes: true);
        await CheckAsync(load);
        await KillAsync(last, ServerProcess.Executable, asked: first);
        await CheckAsync(load);
        (await AcceptsOldProofAsync(first)).ShouldBe(!hasCertificates, "The API server is still old.");
        await RestartAsync("api", ServerProcess.Executable, asked: null);
        await Eventually.TrueAsync(async () => !await AcceptsOldProofAsync(first));
        foreach (string name in Site.Seeds)
        {
            await RunAsync(name, $"node check {name} --wait");
        }

        await KillLeaderAfterAcknowledgementAsync();
        await CheckAsync(load);
        output.WriteLine($"The group has read {await load.AuditAsync()} acknowledged records.");
    }

    private async Task StartAsync(string name, string program)
    {
        string endpoints = Path.Combine(Directory.CreateDirectory(Site.PathOf(name)).FullName, "endpoints.json");
        string[] own = name == "api" ? ["Role=Api", $"EndpointsFile={endpoints}"] : [$"KafkaPort={KafkaPorts[name]}"];
        await UntilHealthyAsync(await LaunchAsync(name, program, own));
    }

    private async Task RestartAsync(string name, string program, string? asked, bool wipes = false)
    {
        if (asked is not null)
        {
            await RunAsync(asked, $"node check {name} --wait{(wipes ? "" : " --restart")}");
        }
        (await Servers[name].StopAsync()).ShouldBe(0);
        if (wipes)
        {
            Site.Wipe(name);
        }
        await StartAsync(name, program);
    }

    private async Task KillAsync(string name, string program, string asked)
    {
        await RunAsync(asked, $"node check {name} --wait");
        await Servers[name].KillAsync();
        await StartAsync(name, program);
    }

    private async Task<bool> AcceptsOldProofAsync(string name)
    {
        using HttpClient http = new(new SocketsHttpHandler { UseProxy = false })
        {
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
            DefaultRequestHeaders = { { ClusterSecret.Header, ClusterSecret.ProofOf(ClusterSite.Secret) } },
        };
        using StringContent garbage = new("no envelope");
        Uri hello = new($"http://{Site.AddressOf(name)}{NodePort.CallsPath}/hello");
        return await Record.ExceptionAsync(async () => (await http.PostAsync(hello, garbage)).EnsureSuccessStatusCode()) is null;
    }

    // Each server is healthy, changes the metadata, sees the changes of the others, and serves the queue.
    private async Task CheckAsync(KafkaLoad load)
    {
        foreach (string name in Servers.Keys)
        {
            await Eventually.ValueAsync(() => CliRun.RunAsync(Servers[name].Grpc, "health"), run => run.ExitCode == 0, explain: run => run.Output);
            await RunAsync(name, $"topic create topic-{++_topics} --partitions 1");
            await RunAsync(name, $"topic alter topic-{Math.Max(1, _topics - 1)} --config max.message.bytes={100_000 + _topics}");
            await RunAsync(name, $"group describe {KafkaLoad.Topic}");
            (await RunAsync(name, $"queue receive {KafkaLoad.Topic} workers --wait 30s")).Output.ShouldNotBeEmpty();
        }
        await load.ProgressAsync();
    }

    private async Task KillLeaderAfterAcknowledgementAsync()
    {
        ProducerConfig config = new() { BootstrapServers = Bootstrap, Acks = Acks.Leader };
        using IProducer<Null, string> producer = new ProducerBuilder<Null, string>(config).SetLogHandler(static (_, _) => { }).Build();
        await producer.ProduceAsync("topic-1", new() { Value = "first" });
        string leader = (await RunAsync("a", "partition replicas topic-1 --output json")).Json[0].GetProperty("leader").GetString()!;

        await producer.ProduceAsync("topic-1", new() { Value = "last" });
        await Servers[leader].KillAsync();

        ConsumerConfig reading = new() { BootstrapServers = Bootstrap, GroupId = "reader", EnablePartitionEof = true };
        using IConsumer<Null, string> consumer = new ConsumerBuilder<Null, string>(reading).BuildNoting([]);
        consumer.ReadToEnd("topic-1", 1, Offset.Beginning).Select(record => record.Message.Value).ShouldBe(["first", "last"]);
        await StartAsync(leader, ServerProcess.Executable);
    }
}
