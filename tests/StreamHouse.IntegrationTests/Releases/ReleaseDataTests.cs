using System.Net;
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
