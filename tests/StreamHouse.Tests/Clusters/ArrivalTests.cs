using StreamHouse.Services.Starting;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Clusters;

/// <summary>Nodes whose settings contradict those of the others.</summary>
[Full]
public sealed class ArrivalTests
{
    [Fact]
    public async Task A_node_with_other_seeds_voters_or_secret_is_refused_and_joins_when_they_are_corrected()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);
        await cluster.FoundAsync();
        await File.WriteAllTextAsync(cluster.Site.PathOf("wrong"), "the secret of another cluster");
        string wrongSecret = $"Peers:SecretPath={cluster.Site.PathOf("wrong")}";

        await cluster.ShouldRefuseAsync("b", [cluster.Site.SeedsOf("a", "b")], ExitCode.InvalidConfiguration, "Cluster:Seeds is", "same value");
        await cluster.ShouldRefuseAsync("b", [cluster.Site.SeedsOf("b", "a")], ExitCode.InvalidConfiguration, "Cluster:Seeds is", "same value");
        await cluster.ShouldRefuseAsync("b", ["Cluster:Voters=3"], ExitCode.InvalidConfiguration, "Cluster:Voters is '3' here, but '1'");
        await cluster.ShouldRefuseAsync("b", ["Cluster:AgentId=a"], ExitCode.InvalidConfiguration, "its own Cluster:AgentId");
        await cluster.ShouldRefuseAsync("b", [wrongSecret], ExitCode.InvalidConfiguration, "Peers:SecretPath", cluster.Site.AddressOf("a"));
        await cluster.ShouldRefuseAsync("api", [wrongSecret, "Role=Api"], ExitCode.InvalidConfiguration, "Peers:SecretPath");

        await cluster.StartAsync("b");
        await cluster.ShouldServeAsync("b");
        cluster.Site.LogOf("a").All.ShouldContain(line => line.Contains("has another secret"));
    }

    [Fact]
    public async Task Of_two_nodes_that_list_themselves_first_the_outvoted_one_is_refused_and_none_founds_meanwhile()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);
        Task others = cluster.StartAllAsync("a", "c");

        await cluster.ShouldRefuseAsync("b", [cluster.Site.SeedsOf("b", "a", "c")], ExitCode.InvalidConfiguration, "Cluster:Seeds is");

        cluster.Site.Seeds.ShouldAllBe(name => !File.Exists(cluster.Site.PathOf(name, "metadata.db")));
        await Task.WhenAll(others, cluster.StartAsync("b", cluster.Site.SeedsOf("a", "c", "b")));
        await cluster.AwaitNodesAsync("b", nodes => nodes.VotersLive == 3);
    }

    [Fact]
    public async Task Two_clusters_never_mix_their_nodes_or_folders()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);
        await cluster.FoundAsync();
        await cluster.StartAsync("x", cluster.Site.SeedsOf("x"));

        await cluster.ShouldRefuseAsync("b", [cluster.Site.SeedsOf("a", "x")], ExitCode.InvalidConfiguration, "Two clusters answer");
        await cluster.StopAsync("x");
        await cluster.ShouldRefuseAsync("x", [], ExitCode.DataRefused, "belongs to cluster", "Nothing was changed");

        await cluster.StartAsync("x", cluster.Site.SeedsOf("x"));
        await cluster.AwaitNodesAsync("a", nodes => nodes.Nodes.Count == 1);
        await cluster.ShouldServeAsync("a");
    }

    [Fact]
    public async Task A_node_whose_port_is_no_seed_names_its_port_and_all_silent_seeds()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);

        await cluster.ShouldRefuseAsync(
            "x", ["StartTimeout=1s"], ExitCode.DataFolderUnusable, [.. cluster.Site.Seeds.Select(cluster.Site.AddressOf),
                $"whose peer port is {cluster.Site.AddressOf("x")}"]);
    }

    [Fact]
    public async Task A_node_finds_the_cluster_by_a_name_alone()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);
        await cluster.FoundAsync();

        await cluster.StartAsync("b", "Cluster:Seeds", $"Cluster:Dns=localhost:{cluster.Site.PortOf("a")}");

        await cluster.ShouldServeAsync("b");
    }
}
