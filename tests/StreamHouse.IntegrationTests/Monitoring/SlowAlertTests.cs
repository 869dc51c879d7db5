using StreamHouse.Client;
using StreamHouse.IntegrationTests.Fleet;
using StreamHouse.IntegrationTests.Http;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Monitoring;

/// <summary>Real faults fire their alerts, and the alerts end with the faults. Runs only with <c>STREAMHOUSE_TEST_LONG=1</c>.</summary>
[Long("These faults take minutes.")]
public sealed class SlowAlertTests(S3Server s3) : IClassFixture<S3Server>
{
    private const string SharedBucket = "Broker:AllowOtherClusters=true";
    private const string ThreeRecords = """{"records":[{"value":"a"},{"value":"b"},{"value":"c"}]}""";

    [Fact]
    public async Task Only_groups_whose_lag_does_not_shrink_fire()
    {
        await using TestFleet fleet = await TestSite.Busy.With(SharedBucket, "Metrics:LagInterval=200ms").StartFleetAsync(s3, nodes: 1);
        await using PrometheusServer prometheus = new([fleet.Nodes[0].Http]);
        using HttpCalls http = new(fleet.Nodes[0].Http);
        await using StreamHouseClient client = new(fleet.Nodes[0].Grpc);
        await http.CreateTopicAsync("orders", 1, "object");
        await fleet.UntilSettledAsync();
        await http.ProduceAsync("orders", $$"""{"records":[{{string.Join(',', Enumerable.Repeat("""{"value":"a"}""", 1000))}}]}""");
        long rounds = 0;

        await prometheus.UntilFiresAsync("GroupStalled", meanwhile: RoundAsync);
        await prometheus.UntilFiresAsync("LagNotShrinking", meanwhile: RoundAsync);

        await prometheus.UntilAsync("absent_over_time(ALERTS{alertstate='firing',group=~'keeps-up|catches-up'}[1h])");
        await prometheus.UntilAsync("absent_over_time(ALERTS{alertstate='firing',group=''}[1h])");
        await Task.WhenAll((await client.Admin.ListGroupsAsync(Ct)).Select(g => CommitAsync(g, 1000 + (3 * rounds))));
        await prometheus.UntilSilentAsync();

        async Task RoundAsync()
        {
            await http.ProduceAsync("orders", ThreeRecords);
            rounds++;
            await Task.WhenAll(
                CommitAsync("stalls", 0), CommitAsync("falls-behind", rounds), CommitAsync("catches-up", 4 * rounds),
                CommitAsync("keeps-up", 999 + (3 * rounds)));
        }

        Task CommitAsync(string group, long offset) => client.Admin.CommitGroupOffsetsAsync(group, [new GroupOffset("orders", 0, offset)], Ct);
    }

    [Fact]
    public async Task Faults_of_the_bucket_and_the_network_fire()
    {
        string[] settings = [SharedBucket, "ObjectUploads:FlushBytes=4096", "ObjectUploads:StallTimeMin=0s", "Postgres:CallTimeout=3s"];
        await using TestFleet fleet = await TestSite.Busy.With(settings).StartFleetAsync(s3, nodes: 1, apiServers: 1);
        await using PrometheusServer prometheus = new(fleet.Nodes.Select(n => n.Http));
        (FleetNode agent, FleetNode api) = (fleet.Nodes[0], fleet.Nodes[1]);
        using HttpCalls direct = new(agent.Http);
        using HttpCalls forwarded = new(api.Http);
        await direct.CreateTopicAsync("orders", 1, "object");
        await fleet.UntilSettledAsync();
        await prometheus.UntilSilentAsync();

        await prometheus.UntilFiresAsync("AppendsSlow", agent.Http, () =>
        {
            agent.Bucket.Break(StoreFault.Stall, requests: 1);
            return direct.ProduceAsync("orders", ThreeRecords);
        });

        agent.Bucket.Break(StoreFault.ExpiredCredentials);
        api.Database.Cut();
        await direct.SendAsync(HttpMethod.Post, "/v1/topics/orders/records?acks=0", new string('x', 20_000), "application/octet-stream");
        await prometheus.UntilFiresAsync("ObjectStoreFailing", agent.Http);
        await prometheus.UntilFiresAsync("BackgroundWorkFailing", api.Http);
        await prometheus.UntilFiresAsync("Overloaded", agent.Http);
        await prometheus.UntilFiresAsync("UploadsStuck", agent.Http);
        agent.Bucket.Heal();
        api.Database.Heal();
        await prometheus.UntilSilentAsync();

        agent.Peers[api].Cut();
        await prometheus.UntilFiresAsync(
            "BreakerOpen", api.Http, () => forwarded.SendAsync(HttpMethod.Post, "/v1/topics/orders/records?acks=0", ThreeRecords));
        agent.Peers[api].Heal();
        await prometheus.UntilSilentAsync();
    }

    [Fact]
    public async Task Faults_of_files_fire()
    {
        await using LoneServer lone = new();
        Uri server = await lone.StartAsync(
            "Tail:RetainedBytesMax=0", "Lifecycle:CollectInterval=1s", "Lifecycle:OrphanScanInterval=1s", "Lifecycle:OrphanAlertObjects=0");
        await using PrometheusServer prometheus = new([server]);
        using HttpCalls http = new(server);
        await http.CreateTopicAsync("orders", 1, "object");
        await http.ProduceAsync("orders", ThreeRecords);
        await prometheus.UntilSilentAsync();

        string ballast = Path.Combine(lone.Disk, "ballast");
        long bytes = new DriveInfo(lone.Disk).AvailableFreeSpace - (16 << 20);
        File.OpenHandle(ballast, FileMode.CreateNew, FileAccess.Write, preallocationSize: bytes).Dispose();
        lone.IssueCertificate(days: 13);
        await prometheus.UntilFiresAsync("DiskLow", server);
        await prometheus.UntilFiresAsync("CertificateExpires", server);
        File.Delete(ballast);
        lone.IssueCertificate(days: 90);
        await prometheus.UntilSilentAsync();

        // Under another id, the object is both missing and unreferenced.
        foreach (string segment in Directory.GetFiles(lone.Disk, "*.seg", SearchOption.AllDirectories))
        {
            string name = $"{Guid.NewGuid():D}.seg";
            File.SetLastWriteTimeUtc(segment, DateTime.UtcNow.AddDays(-1));
            File.Move(segment, segment[..^name.Length] + name);
        }
        await prometheus.UntilFiresAsync(
            "ObjectsDamaged", server, () => http.SendAsync(HttpMethod.Get, "/v1/topics/orders/partitions/0/records?offset=0"));
        await prometheus.UntilFiresAsync("CollectorHalted", server);
    }
}
