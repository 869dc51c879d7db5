using System.Net;
using System.Text.Json.Nodes;
using StreamHouse.Client;
using StreamHouse.Hosting;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Http;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Starting;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.KafkaListening;
using StreamHouse.Tests.Sites;
using static StreamHouse.IntegrationTests.Cold.NumberedTopic;

namespace StreamHouse.IntegrationTests.Cold;

/// <summary>A Raft cluster of one node, and a cold server in another zone, in this process. The topic is a quorum topic.</summary>
public sealed class ColdClusterTests : IAsyncDisposable
{
    private const int Records = 50;

    private readonly TestCluster _cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);

    private Uri Node => new(_cluster["a"].Endpoints.Http);

    private Uri Cold => new(_cluster["cold"].Endpoints.Http);

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Consumers_of_old_records_go_to_the_cold_server_stay_there_for_new_ones_and_return_when_it_drains()
    {
        await using StreamHouseClient client = await StartAsync("Fetch:ColdAfter=0s");
        ServerEndpoints node = _cluster["a"].Endpoints;
        await using NumberedReader plain = NumberedReader.OfLibrdkafka(node.Kafka);
        await using NumberedReader inZone = NumberedReader.OfLibrdkafka(node.Kafka, rack: "a");
        await using NumberedReader dotnet = NumberedReader.OfDotnet(node.Grpc);
        NumberedReader[] readers = [plain, inZone, dotnet];

        await Task.WhenAll(readers.Select(r => r.UntilAsync(Records)));
        await WriteAsync(client, Records, 2 * Records);
        await Task.WhenAll(readers.Select(r => r.UntilAsync(2 * Records)));
        (await MetricAsync(Cold, "read_records_total")).ShouldBeGreaterThanOrEqualTo(readers.Length * 2 * Records * Partitions);
        (await MetricAsync(Cold, "cold_redirects_total")).ShouldBe(0);

        await client.Admin.DrainAgentAsync("cold");
        await using StreamHouseClient cold = _cluster.Connect("cold");
        await Eventually.TrueAsync(async () => (await cold.Admin.DescribeAgentAsync("cold")).State != AgentState.Running);
        double before = await MetricAsync(Cold, "read_records_total");
        await WriteAsync(client, 2 * Records, 3 * Records);
        await Task.WhenAll(readers.Select(r => r.UntilAsync(3 * Records)));
        (await MetricAsync(Cold, "read_records_total")).ShouldBe(before);
    }

    [Fact]
    public async Task Clients_that_cannot_follow_a_redirect_get_their_records_from_the_leader()
    {
        await using StreamHouseClient client = await StartAsync("Fetch:ColdAfter=0s");
        int cold = (await client.Admin.DescribeAgentAsync("cold")).NodeId;
        using RawClient raw = await RawClient.ConnectAsync(IPEndPoint.Parse(_cluster["a"].Endpoints.Kafka));
        MetadataResponse metadata = await raw.CallAsync<MetadataRequest, MetadataResponse>(new() { Topics = [new() { Name = Name }] }, 12);

        metadata.Topics[0].Partitions.ShouldAllBe(p => p.LeaderId != cold && p.ReplicaNodes.Contains(cold) && p.IsrNodes.Contains(cold));
        (await FetchAsync(raw, version: 10)).ShouldBe((-1, true));
        for (int attempt = 0; attempt < 4 && await FetchAsync(raw, version: 11) is var (replica, hasRecords); attempt++)
        {
            (replica, hasRecords).ShouldBeOneOf(attempt == 0 ? [(cold, false)] : [(cold, false), (-1, true)]);
            if (hasRecords)
            {
                return;
            }
        }
        Assert.Fail("The client was redirected four times.");
    }

    [Fact]
    public async Task A_queue_gets_old_records_from_the_leader_even_through_the_cold_server()
    {
        await using StreamHouseClient client = await StartAsync("Fetch:ColdAfter=0s");
        await using StreamHouseClient cold = _cluster.Connect("cold");
        await client.Queues.CreateAsync(Name, "jobs", ct: Ct);
        int taken = 0;

        await Eventually.TrueAsync(async () => (taken += (await cold.Queues.ReceiveAsync(Name, "jobs", 100, ct: Ct)).Count) == Records * Partitions);

        (await MetricAsync(Node, "cold_redirects_total"), await MetricAsync(Cold, "read_records_total")).ShouldBe((0, 0));
    }

    [Fact]
    public async Task Young_records_come_from_the_leader_and_every_list_shows_the_cold_server()
    {
        await using StreamHouseClient client = await StartAsync();
        await using NumberedReader reader = NumberedReader.OfLibrdkafka(_cluster["a"].Endpoints.Kafka);
        using HttpCalls http = new(Node);

        await reader.UntilAsync(Records);

        (await MetricAsync(Node, "cold_redirects_total"), await MetricAsync(Cold, "read_records_total")).ShouldBe((0, 0));
        (await client.Admin.DescribeClusterAsync()).Agents.Select(a => (a.Id, a.Role, a.IsCold))
            .ShouldBe([("a", AgentRole.Agent, false), ("cold", AgentRole.Api, true)]);
        await Eventually.TrueAsync(
            async () => (await client.Insight.GetOverviewAsync(0)).Servers.Any(s => s is { Role: AgentRole.Api, IsCold: true }));
        $"{JsonNode.Parse(await http.TextAsync("/v1/cluster/agents/cold"))!["role"]}".ShouldBe("cold");
        CliRun listed = await CliRun.RunAsync(new Uri(_cluster["a"].Endpoints.Grpc), "agent", "list");
        listed.Output.ShouldMatch(@"\ncold +cold +running");
    }

    [Fact]
    public async Task A_cold_server_without_a_cache_and_a_cache_of_local_objects_are_refused()
    {
        await _cluster.ShouldRefuseAsync("cold", ["Role=Cold"], ExitCode.InvalidConfiguration, "Cache:Folder: a cold server needs a folder");
        await _cluster.ShouldRefuseAsync(
            "a", [.. TestCluster.Unified, $"Cache:Folder={_cluster.Site.PathOf("cache")}"], ExitCode.InvalidConfiguration, "on its own disk already");
    }

    private static async Task<(int Replica, bool HasRecords)> FetchAsync(RawClient raw, short version)
    {
        FetchRequest request = new()
        {
            ReplicaId = -1, MaxBytes = 1 << 20, SessionEpoch = -1,
            Topics = [new() { Name = Name, Partitions = [new() { PartitionMaxBytes = 1 << 20, CurrentLeaderEpoch = -1 }] }],
        };
        FetchResponse response = await raw.CallAsync<FetchRequest, FetchResponse>(request, version);
        return (response.Responses[0].Partitions[0].PreferredReadReplica, response.Responses[0].Partitions[0].Records is { Length: > 0 });
    }

    // Returns when the first records are only in objects.
    private async Task<StreamHouseClient> StartAsync(params string[] settings)
    {
        _cluster.Site.Shared.AddRange(["LocalUploads:FlushInterval=100ms", "Tail:RetainedBytesMax=0", "Cluster:ReplicaPause=10s", .. settings]);
        await _cluster.StartAsync("a", "Cluster:Zone=a");
        await _cluster.StartAsync("cold", "Role=Cold", "Cluster:Zone=b", $"Cache:Folder={_cluster.Site.PathOf("cache")}");
        StreamHouseClient client = _cluster.Connect("a");
        await client.Admin.CreateTopicAsync(new NewTopic(Name) { Partitions = Partitions, Durability = RecordDurability.Quorum });
        await WriteAsync(client, 0, Records);
        await Eventually.TrueAsync(async () => await MetricAsync(Node, "tail_size_bytes") == 0);
        await Eventually.TrueAsync(async () => (await client.Admin.DescribeClusterAsync()).Agents.Count == 2);
        return client;
    }
}
