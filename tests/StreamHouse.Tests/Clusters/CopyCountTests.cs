using StreamHouse.Services.Starting;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Clusters;

/// <summary><c>Objects:Copies</c> above the number of nodes.</summary>
[Full]
public sealed class CopyCountTests
{
    [Fact]
    public async Task A_new_cluster_with_too_few_nodes_for_a_write_names_the_setting_and_serves_when_it_is_lowered()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);

        await cluster.ShouldRefuseAsync(
            "a", ["Objects:Copies=3", "StartTimeout=10s"], ExitCode.DataFolderUnusable, "needs 2 nodes", "lower Objects:Copies");

        await cluster.FoundAsync();
        await cluster.ShouldServeAsync("a");
        cluster.Site.LogOf("a").All.ShouldNotContain(line => line.Contains("Objects:Copies is 1"));
    }

    [Fact]
    public async Task A_node_warns_of_copies_that_its_cluster_cannot_place_and_writes_continue()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);
        await cluster.FoundAsync();
        await cluster.StopAsync("a");
        cluster.Site.Shared.Add("Objects:Copies=3");

        await cluster.StartAsync("a");
        await cluster.ShouldServeAsync("a");
        await cluster.StartAsync("b");
        await cluster.ShouldServeAsync("b");

        cluster.Site.LogOf("a").All.ShouldContain(line => line.Contains("Objects:Copies is 3") && line.Contains("only when it has 2 nodes"));
        cluster.Site.LogOf("b").All.ShouldContain(line => line.Contains("Objects:Copies is 3") && line.Contains("A write needs 2 live nodes"));
    }
}
