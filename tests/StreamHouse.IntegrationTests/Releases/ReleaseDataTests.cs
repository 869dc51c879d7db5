using System.Net;
using System.Text.Json.Nodes;
using Npgsql;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.ReleaseGuard;
using StreamHouse.ReleaseGuard.Data;
using StreamHouse.ReleaseGuard.Running;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Releases;

/// <summary>Today's server opens what each release had stored when it was killed, shows the same contents, and continues.</summary>
public sealed class ReleaseDataTests(S3Gateway gateway)
{
    public static TheoryData<string> Releases => [.. Versions.Released];

    public static TheoryData<string> ReleasesWithFleets => ReleasesWith(Features.Fleets);

    public static TheoryData<string> ReleasesWithClusters => ReleasesWith(Features.Clusters);

    [Theory]
    [MemberData(nameof(ReleasesWithClusters))]
    public Task Cluster_of_the_release_opens_whole_at_new_addresses(string release) => CheckAsync(release, new ClusterStorage(IPAddress.Loopback));

    [Theory]
    [MemberData(nameof(Releases))]
    public Task Folder_of_the_release_opens_whole(string release) => CheckAsync(release, new FolderStorage());

    [Theory]
    [MemberData(nameof(ReleasesWithFleets))]
    public async Task Database_and_bucket_of_the_release_open_whole(string release)
    {
        await using S3Server s3 = new(gateway);
        await s3.InitializeAsync();
        NpgsqlConnectionStringBuilder database = new(await PostgresServer.CreateDatabaseAsync());
        string url = $"postgres://{database.Username}@{database.Host}:{database.Port}/{database.Database}";

        await CheckAsync(release, new FleetStorage(url, s3.Endpoint, s3.Bucket));
    }

    [Fact]
    public async Task An_object_of_the_release_is_reclaimed_when_one_of_its_topics_is_deleted()
    {
        Baseline baseline = Versions.BaselineOf("0.6.0-ae64d227");
        FolderStorage storage = new();
        using TemporaryFolder folder = new();
        await storage.LoadAsync(baseline, folder.Path);
        string[] settings = [.. DataReader.Settings, DataReader.Region, "Merging:Interval=100ms", "Lifecycle:EraseWithin=1s"];
        await using RunningServer server = await storage.StartAsync(Versions.Today, baseline.Features, folder.Path, settings);
        string shared = (await KeysAsync("jobs")).Intersect(await KeysAsync("split")).ShouldHaveSingleItem();
        string records = await server.CallAsync("GET", "/v1/topics/split/partitions/0/records?from=earliest");

        await server.CallAsync("DELETE", "/v1/topics/jobs");

        string[] keys = await Eventually.ValueAsync(() => KeysAsync("split"), keys => !keys.Contains(shared));
        keys.ShouldContain(key => key.Contains("/moved/"));
        (await server.CallAsync("GET", "/v1/topics/split/partitions/0/records?from=earliest")).ShouldBe(records);

        async Task<string[]> KeysAsync(string topic) =>
            [.. JsonNode.Parse(await server.CallAsync("GET", $"/v1/topics/{topic}/objects"))!["objects"]!.AsArray().Select(o => (string)o!["key"]!)];
    }

    private static TheoryData<string> ReleasesWith(Features feature) =>
        [.. Versions.Released.Where(release => Versions.BaselineOf(release).Features.HasFlag(feature))];

    private static async Task CheckAsync(string release, IStorage storage)
    {
        Baseline baseline = Versions.BaselineOf(release);
        string contents = $"{storage.Name}.contents";
        using TemporaryFolder folder = new();
        await storage.LoadAsync(baseline, folder.Path);
        if (baseline.Features.HasFlag(Features.Checkpoints) && storage is FleetStorage fleet)
        {
            // Read the release's checkpoint now, because a server deletes old ones.
            CommandResult drill = await fleet.DrillAsync(Versions.Today);
            drill.ExitCode.ShouldBe(0, drill.Output + drill.Error);
        }

        // The second start opens what the first has migrated and written.
        for (int start = 1; start <= 2; start++)
        {
            await using RunningServer server = await storage.StartAsync(
                Versions.Today, baseline.Features, folder.Path,
                [.. DataReader.Settings, DataReader.Region, "Registry:AlwaysSendsAllFields=true"]);
            baseline.FindBreaks(contents, await DataReader.ReadAsync(server))
                .ShouldBeKept($"tests/releases/{release}/{contents}.txt at start {start}");
            await DataReader.AppendEverywhereAsync(server);
            if (baseline.Features.HasFlag(Features.Regions))
            {
                (await DataReader.IncrementCounterAsync(server)).ShouldBe(520 + start);
            }
            (await server.StopAsync()).ShouldBe(0);
        }
    }
}
