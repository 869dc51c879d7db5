using StreamHouse.Client;
using StreamHouse.IntegrationTests.Fleet;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;
using static StreamHouse.IntegrationTests.Cold.NumberedTopic;

namespace StreamHouse.IntegrationTests.Cold;

/// <summary>An agent, an API server and a cold server as real processes, with <c>Kafka:Leaders=Api</c>. All records count as old.</summary>
[Long("It starts a fleet of its own.")]
public sealed class ColdFleetTests(S3Gateway gateway) : IDisposable
{
    private const int Records = 200;

    private readonly DirectoryInfo _cache = Directory.CreateTempSubdirectory("streamhouse-cache-");

    public void Dispose() => _cache.Delete(recursive: true);

    [Fact]
    public async Task Consumers_read_from_the_cache_after_a_kill_and_return_when_the_cold_server_loses_the_bucket()
    {
        await using S3Server s3 = new(gateway);
        await s3.InitializeAsync();
        await using TestFleet fleet = await TestSite.Busy
            .With("Fetch:ColdAfter=0s", "Merging:Enabled=false")
            .StartFleetAsync(s3, nodes: 1, apiServers: 1);
        (FleetNode api, FleetNode cold) = (fleet.Nodes[1], AddColdServer(fleet, s3));
        await cold.StartAsync();
        await using StreamHouseClient client = new(api.Grpc);
        await client.Admin.CreateTopicAsync(new NewTopic(Name) { Partitions = Partitions });
        await fleet.UntilSettledAsync();
        await WriteAsync(client, 0, Records);

        long cached = await CountObjectsAsync(fleet);
        await using (NumberedReader first = NumberedReader.OfLibrdkafka(api.Kafka), second = NumberedReader.OfDotnet(api.Grpc))
        {
            await Task.WhenAll(first.UntilAsync(Records), second.UntilAsync(Records));
            (await MetricAsync(api.Http, "read_records_total")).ShouldBe(0);

            // Each object is one block.
            await Eventually.TrueAsync(() => _cache.GetFiles("*.block", SearchOption.AllDirectories).Count(f => f.Length > 100) == cached);
            await cold.KillAsync();
            await WriteAsync(client, Records, Records + 1);
            await Task.WhenAll(first.UntilAsync(Records + 1), second.UntilAsync(Records + 1));
        }
        await cold.StartAsync();
        await fleet.UntilSettledAsync();
        await Eventually.TrueAsync(async () => await MetricAsync(cold.Http, "disk_cache_size_bytes") > 0);
        await using NumberedReader kafka = NumberedReader.OfLibrdkafka(api.Kafka);
        await using NumberedReader dotnet = NumberedReader.OfDotnet(api.Grpc);
        await Task.WhenAll(kafka.UntilAsync(Records + 1), dotnet.UntilAsync(Records + 1));
        (await MetricAsync(cold.Http, "read_records_total")).ShouldBeGreaterThanOrEqualTo(2 * Records * Partitions);
        (await MetricAsync(cold.Http, "disk_cache_hits_total")).ShouldBeGreaterThanOrEqualTo(cached);

        cold.Bucket.Break(StoreFault.Stall);
        await WriteAsync(client, Records + 1, 2 * Records);
        await Task.WhenAll(kafka.UntilAsync(2 * Records), dotnet.UntilAsync(2 * Records));
        await fleet.UntilAsync(cold, "has drained itself", agent => agent is { State: not AgentState.Running, Fault: not null });
    }

    private static async Task<long> CountObjectsAsync(TestFleet fleet) =>
        (long)(await fleet.QueryAsync("SELECT count(DISTINCT object_id) FROM segments"))!;

    private FleetNode AddColdServer(TestFleet fleet, S3Server s3)
    {
        string[] settings =
        [
            "Mode=Distributed", "Role=Cold", $"Cache:Folder={_cache.FullName}", "Kafka:Leaders=Api", "Fetch:ColdAfter=0s",
            $"Cluster:SessionTimeToLive={TestFleet.SessionTimeToLive.TotalSeconds}s", "Cluster:RenewInterval=1s",
        ];
        FleetNode cold = new(fleet.Nodes.Count + 1, isApi: false, TestSite.Busy.With(settings), s3.Environment, new Uri(fleet.DatabaseUrl));
        foreach (FleetNode other in fleet.Nodes)
        {
            cold.Admit(other);
            other.Admit(cold);
        }
        fleet.Nodes.Add(cold);
        return cold;
    }
}
