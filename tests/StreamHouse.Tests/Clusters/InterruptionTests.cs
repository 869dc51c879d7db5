using StreamHouse.Client;
using StreamHouse.Hosting.Clusters;
using StreamHouse.Hosting.Engines;
using StreamHouse.Hosting.Peers;
using StreamHouse.Hosting.Stores;
using StreamHouse.Services.Starting;
using StreamHouse.Tests.Objects;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Clusters;

/// <summary>A founding, a growth and a recovery end after each of their writes. The next attempt completes them.</summary>
[Full]
public sealed class InterruptionTests
{
    private const string Fault = "The test has interrupted the process.";

    private static readonly string[] LastSteps = ["rows", "roster", "Recovered", "no log", "empty log", "log", "Ready"];
    private static readonly string[] FoundingSteps = ["schema", "Founding", .. LastSteps];
    private static readonly string[] RecoverySteps = ["Recovering", .. LastSteps];

    [Fact]
    public async Task The_next_start_completes_a_founding()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);
        for (int step = 0; step < FoundingSteps.Length; step++)
        {
            await InterruptAsync(cluster.Site, FoundingSteps[..(step + 1)]);

            await cluster.FoundAsync();

            await cluster.ShouldServeAsync("a");
            await DiscardAsync(cluster, written: 0);
        }
    }

    [Fact]
    [Long("It starts its cluster several times, and shorter tests of that run in CI.")]
    public async Task The_next_start_completes_a_growth_with_all_records()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);
        await cluster.RunSingleServerAsync(drains: true);
        Directory.Move(cluster.Site.PathOf("a"), cluster.Site.PathOf("before"));
        for (int step = 0; step < FoundingSteps.Length; step++)
        {
            cluster.Site.CopyFolder("before", "a");
            await InterruptAsync(cluster.Site, FoundingSteps[..(step + 1)]);

            await cluster.StartAsync("a");

            await cluster.ShouldServeAsync("a");
            await DiscardAsync(cluster, written: 3);
        }
    }

    [Fact]
    public async Task An_interrupted_growth_refuses_a_new_bucket_and_continues_without_it()
    {
        using S3Mock bucket = new();
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);
        await cluster.RunSingleServerAsync(drains: true);
        await InterruptAsync(cluster.Site, FoundingSteps[..2]);

        await cluster.ShouldRefuseAsync("a", ClusterSite.SettingsOf(bucket), ExitCode.InvalidConfiguration, "Remove S3:Bucket");

        await cluster.StartAsync("a");
        await cluster.ShouldServeAsync("a");
    }

    [Fact]
    [Long("It starts its cluster several times, and shorter tests of that run in CI.")]
    public async Task A_repeated_recovery_keeps_the_changes_that_only_the_log_has()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);
        await PrepareLaggingFileAsync(cluster);
        Directory.Move(cluster.Site.PathOf("a"), cluster.Site.PathOf("before"));
        for (int step = 0; step < RecoverySteps.Length; step++)
        {
            cluster.Site.CopyFolder("before", "a");
            await InterruptAsync(cluster.Site, RecoverySteps[..(step + 1)]);

            // From the stage Recovered on, a start completes the work too. The steps take turns.
            if (step <= Array.IndexOf(RecoverySteps, "roster"))
            {
                await cluster.ShouldRefuseAsync("a", [], ExitCode.DataRefused, "Run --recover again");
                await cluster.RecoverAsync("a");
            }
            else if (step % 2 == 0)
            {
                await cluster.RecoverAsync("a");
            }
            await cluster.StartAsync("a");

            await using (StreamHouseClient client = cluster.Connect("a"))
            {
                (await client.Admin.FetchGroupOffsetsAsync("readers")).Select(committed => committed.Offset).ShouldBe([2], RecoverySteps[step]);
            }
            await cluster.ShouldServeAsync("a");
            await DiscardAsync(cluster, written: 3);
        }
    }

    // A power failure can undo the last transactions of the metadata file.
    private static async Task PrepareLaggingFileAsync(TestCluster cluster)
    {
        await cluster.FoundAsync();
        await cluster.StopAsync("a");
        File.Copy(cluster.Site.PathOf("a", "metadata.db"), cluster.Site.PathOf("older.db"));
        await cluster.StartAsync("a");
        await using (StreamHouseClient client = cluster.Connect("a"))
        {
            await client.Admin.CommitGroupOffsetsAsync("readers", [new(TestCluster.Topic, 0, 2)]);
        }
        await cluster.StopAsync("a");
        File.Move(cluster.Site.PathOf("older.db"), cluster.Site.PathOf("a", "metadata.db"), overwrite: true);
    }

    private static async Task DiscardAsync(TestCluster cluster, int written)
    {
        await cluster.StopAsync("a");
        cluster.Site.Wipe("a");
        cluster.Written = written;
    }

    /// <summary>Starts or recovers node a, and ends its process after the last of <paramref name="steps"/>.</summary>
    private static async Task InterruptAsync(ClusterSite site, string[] steps)
    {
        bool recovers = steps[0] == RecoverySteps[0];
        Surroundings host = site.SurroundingsOf("a", $"Recover={recovers}");
        Undo undo = new();
        List<string> passed = [];
        ClusterHost cluster = new(host, SecretFile.Read(site.PathOf("secret")), null, undo)
        {
            CreateNode = (options, ports) => new(options, ports with { Folder = new HookedFolder(ports.Folder!) { InGap = Pass } }),
        };
        try
        {
            DataFolder data = undo.Keep(DataFolder.Open(site.PathOf("a"), host.Options.Platform));
            Task attempt = recovers ? cluster.RecoverAsync(data, CancellationToken.None) : cluster.StartAsync(data, CancellationToken.None);
            (await Should.ThrowAsync<StartupException>(attempt)).Message.ShouldContain(Fault);
            passed.ShouldBe(steps);
        }
        finally
        {
            await undo.RunAsync();
        }

        void Pass(string gap)
        {
            passed.Add(gap);
            if (passed.Count >= steps.Length)
            {
                throw new IOException(Fault);
            }
        }
    }
}
