using StreamHouse.Client;
using StreamHouse.Services.Starting;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Clusters;

/// <summary>Sound folders in the wrong place.</summary>
[Full]
public sealed class WrongFolderTests
{
    [Fact]
    public async Task A_copy_of_a_folder_is_refused_under_another_name_beside_the_original_and_as_an_old_backup()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);
        await cluster.FoundAsync();
        await cluster.StartAsync("b");
        await cluster.StopAsync("b");
        cluster.Site.CopyFolder("b", "copy");
        cluster.Site.CopyFolder("b", "backup");
        await cluster.StartAsync("b");

        await cluster.ShouldRefuseAsync("copy", [], ExitCode.DataRefused, "belongs to node 'b', not to 'copy'", "never a copy");
        await cluster.ShouldRefuseAsync("copy", ["Cluster:AgentId=b"], ExitCode.DataRefused, "is a copy", "empty its data folder");
        await cluster.ShouldServeAsync("b");
        await cluster.StopAsync("b");
        await cluster.ShouldRefuseAsync("b", [$"DataDir={cluster.Site.PathOf("backup")}"], ExitCode.DataRefused, "old backup");

        await cluster.StartAsync("b");
        await cluster.ShouldServeAsync("b");
    }

    [Fact]
    public async Task A_node_that_was_removed_while_it_was_stopped_returns_only_with_an_empty_folder()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);
        await cluster.FoundAsync();
        await cluster.StartAsync("b");
        await cluster.StopAsync("b");
        await using StreamHouseClient client = cluster.Connect("a");
        await client.Nodes.LeaveAsync("b");
        await cluster.AwaitNodesAsync("a", nodes => nodes.Find("b") is null);

        await cluster.ShouldRefuseAsync("b", [], ExitCode.DataRefused, "has left the cluster", "empty its data folder");

        cluster.Site.Wipe("b");
        await cluster.StartAsync("b");
        (await client.Nodes.ListAsync()).Find("b")!.Id.ShouldBe(3);
        await cluster.ShouldServeAsync("b");
    }

    [Fact]
    public async Task A_single_server_refuses_the_folder_of_a_node()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);
        await cluster.FoundAsync();
        await cluster.StopAsync("a");

        await cluster.ShouldRefuseAsync("a", TestCluster.Unified, ExitCode.DataRefused, "belongs to a node of a Raft cluster", "Mode=Cluster");

        await cluster.StartAsync("a");
        await cluster.ShouldServeAsync("a");
    }

    [Fact]
    public async Task The_folder_of_a_single_server_cannot_join_a_cluster_and_stays_usable()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);
        await cluster.StartAsync("a", TestCluster.Unified);
        await cluster.CreateTopicAsync();
        await cluster.StopAsync("a");
        await cluster.StartAsync("x", cluster.Site.SeedsOf("x"));

        await cluster.ShouldRefuseAsync("a", [cluster.Site.SeedsOf("x")], ExitCode.DataRefused, "has the data of a single server");

        await cluster.StartAsync("a", TestCluster.Unified);
        await cluster.ShouldServeAsync("a");
    }
}
