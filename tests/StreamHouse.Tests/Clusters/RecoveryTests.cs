using StreamHouse.Client;
using StreamHouse.Services.Starting;

namespace StreamHouse.Tests.Clusters;

/// <summary><c>streamhouse --recover</c>.</summary>
public sealed class RecoveryTests
{
    [Fact]
    public async Task The_last_voter_brings_back_all_records_for_an_empty_node_and_an_old_voter()
    {
        await using TestCluster cluster = new(voters: 3);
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
    public async Task Two_empty_nodes_take_the_places_of_the_lost_voters()
    {
        await using TestCluster cluster = new(voters: 3);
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
        await using TestCluster cluster = new(voters: 3);
        await cluster.FoundAsync();
        await cluster.StopAsync("c");
        await cluster.AwaitNodesAsync("a", nodes => nodes.Leader is "a" or "b");

        StartupException needless = await Should.ThrowAsync<StartupException>(cluster.RecoverAsync("c"));
        StartupException empty = await Should.ThrowAsync<StartupException>(cluster.RecoverAsync("d"));

        (needless.ExitCode, empty.ExitCode).ShouldBe((ExitCode.InvalidConfiguration, ExitCode.DataRefused));
        needless.Message.ShouldContain("needs no recovery");
        empty.Message.ShouldContain("holds no metadata");
        await cluster.StartAsync("c");
        await cluster.AwaitNodesAsync("c", nodes => nodes.Find("c") is { Seat: NodeSeat.Voter, IsLive: true });
    }
}
