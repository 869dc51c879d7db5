using System.Globalization;
using StreamHouse.Client;
using StreamHouse.Hosting;
using StreamHouse.Replication.Rosters;
using StreamHouse.Services.Starting;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Clusters;

/// <summary><c>streamhouse --recover</c>.</summary>
[Full]
public sealed class RecoveryTests
{
    [Fact]
    public async Task The_last_voter_brings_back_all_records_for_an_empty_node_and_an_old_voter()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);
        await cluster.FoundAsync();
        await cluster.AwaitWholeAsync("a");
        await cluster.StopAsync("a");
        await cluster.WriteAsync("b");
        await cluster.StopAllAsync();
        cluster.Site.Wipe("b");

        string report = await cluster.RecoverAsync("c");
        await cluster.StartAllAsync("a", "b", "c");

        report.ShouldContain("What may be lost");
        cluster.Site.LogOf("a").All.ShouldContain(line => line.Contains("Another node has recovered the cluster"));
        await cluster.ShouldServeAsync("a");
        await cluster.AwaitWholeAsync("b");
    }

    [Fact]
    [Long("It starts its cluster several times, and shorter tests of that run in CI.")]
    public async Task Two_empty_nodes_take_the_places_of_the_lost_voters()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);
        await cluster.FoundAsync();
        await cluster.AwaitWholeAsync("a");
        await cluster.StopAllAsync();
        cluster.Site.Wipe("a");
        cluster.Site.Wipe("b");

        await cluster.RecoverAsync("c");
        await cluster.StartAllAsync("a", "b", "c");

        await cluster.AwaitWholeAsync("a");
        await cluster.StopAsync("c");
        await cluster.ShouldServeAsync("a");
    }

    [Fact]
    public async Task A_recovery_is_refused_while_the_cluster_has_a_leader_and_on_an_empty_folder()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);
        await cluster.FoundAsync();
        await cluster.StopAsync("c");
        await cluster.AwaitNodesAsync("a", nodes => nodes.Leader is "a" or "b");

        // The others then tell the stopped node of a newer list of nodes, which names its last process.
        await cluster.StartAsync("e");

        StartupException needless = await Should.ThrowAsync<StartupException>(cluster.RecoverAsync("c"));
        StartupException empty = await Should.ThrowAsync<StartupException>(cluster.RecoverAsync("d"));

        (needless.ExitCode, empty.ExitCode).ShouldBe((ExitCode.InvalidConfiguration, ExitCode.DataRefused));
        needless.Message.ShouldContain("needs no recovery");
        empty.Message.ShouldContain("holds no metadata");
        await cluster.StartAsync("c");
        await cluster.AwaitNodesAsync("c", nodes => nodes.Find("c") is { Seat: NodeSeat.Voter, IsLive: true });
    }

    [Fact]
    [Long("It starts its cluster several times, and shorter tests of that run in CI.")]
    public async Task A_recovery_without_node_json_is_refused_by_a_cluster_that_was_recovered_before()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);
        await cluster.FoundAsync();
        await cluster.StopAllAsync();
        await cluster.RecoverAsync("a");
        await cluster.StartAllAsync("a", "b", "c");
        await cluster.AwaitWholeAsync("a");
        await cluster.StopAsync("c");
        await cluster.WriteAsync("a");
        File.Delete(cluster.Site.PathOf("c", "node.json"));

        (await Should.ThrowAsync<StartupException>(cluster.RecoverAsync("c"))).Message.ShouldContain("has a leader");

        await cluster.ShouldServeAsync("a");
    }

    [Theory]
    [InlineData("a", "c")]
    [InlineData("c", "a")]
    [Long("It waits for real timeouts.")]
    public async Task The_report_names_the_silent_voters_and_its_advice_keeps_the_later_changes(string first, string second)
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);
        await cluster.FoundAsync();
        await cluster.StopAsync("a");
        await using (StreamHouseClient before = cluster.Connect("b"))
        {
            await cluster.WriteAsync("b");
            await before.Admin.CommitGroupOffsetsAsync("readers", [new(TestCluster.Topic, 0, 2)]);
        }
        await cluster.StopAllAsync();

        string report = await cluster.RecoverAsync(first);

        IEnumerable<string> silent = cluster.Site.Seeds.Where(name => name != first).Select(name => $"'{name}' at {cluster.Site.AddressOf(name)}");
        report.ShouldContain($"did not answer: {string.Join(", ", silent)}.");
        report.ShouldContain("run --recover there too");
        cluster.Site.EmptyExceptObjects(EndOf(report).CompareTo(EndOf(await cluster.RecoverAsync(second))) < 0 ? first : second);
        await cluster.StartAllAsync("a", "b", "c");
        await cluster.ShouldServeAsync("a");
        await using StreamHouseClient after = cluster.Connect("a");
        (await after.Admin.FetchGroupOffsetsAsync("readers")).Single().Offset.ShouldBe(2);
    }

    [Fact]
    [Long("It starts its cluster several times, and shorter tests of that run in CI.")]
    public async Task The_report_ranks_a_voter_from_before_an_earlier_recovery_lower()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);
        await cluster.FoundAsync();
        await cluster.StopAllAsync();
        await cluster.RecoverAsync("c");

        (EndOf(await cluster.RecoverAsync("a")).Generation, EndOf(await cluster.RecoverAsync("c")).Generation).ShouldBe((0, 1));
    }

    [Fact]
    public async Task An_outdated_voter_does_not_follow_a_record_that_a_recovery_has_rebuilt()
    {
        await using BareNodes nodes = new();
        await Task.WhenAll(nodes.Site.Seeds.Select(name => nodes.StartAsync(name)));
        RosterBook book = nodes["a"].Inside.Book;
        ClusterStamp before = book.Cluster;

        book.Hear(nodes["c"].Inside.Book.Describe() with { Cluster = before with { Generation = 1 } });

        (book.Cluster, nodes["a"].Failed.IsCompleted).ShouldBe((before, false));
    }

    [Fact]
    [Long("It starts its cluster several times, and shorter tests of that run in CI.")]
    public async Task A_running_voter_with_a_longer_log_is_preferred_and_one_that_has_answered_is_not_called_silent()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);
        await cluster.FoundAsync();
        await cluster.StopAsync("a");
        await cluster.WriteAsync("b");
        await cluster.StopAllAsync();

        var earlier = cluster.Site.Seeds.ToDictionary(name => name, CountWaits);
        using CancellationTokenSource stop = new();
        Task<StreamHouseServer> lonely = StreamHouseServer.StartAsync(cluster.Site.OptionsOf("c"), stop.Token);
        await AwaitLonelyAsync("c");
        (await Should.ThrowAsync<StartupException>(cluster.RecoverAsync("a"))).Message.ShouldContain("Node 'c' has a longer log");
        await stop.CancelAsync();
        (await Record.ExceptionAsync(() => lonely)).ShouldNotBeNull();
        _ = cluster.StartAsync("a");
        await AwaitLonelyAsync("a");

        (await cluster.RecoverAsync("c")).ShouldContain($"did not answer: 'b' at {cluster.Site.AddressOf("b")}.");

        // A node without a majority has no port for clients. It logs its wait when its replica runs.
        Task AwaitLonelyAsync(string name) => Eventually.TrueAsync(() => CountWaits(name) > earlier[name]);

        int CountWaits(string name) => cluster.Site.LogOf(name).All.Count(line => line.Contains("These do not answer"));
    }

    private static (long Generation, long Term, long Entry) EndOf(string report)
    {
        long[] numbers = [.. report.Split("ends at entry ")[1].Split('.')[0].Split([" of term ", " in generation "], StringSplitOptions.None)
            .Select(word => long.Parse(word, CultureInfo.InvariantCulture))];
        return (numbers[2], numbers[1], numbers[0]);
    }
}
