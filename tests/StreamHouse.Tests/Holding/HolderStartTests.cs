using StreamHouse.Services.Starting;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Holding;

[Full]
public sealed class HolderStartTests
{
    [Fact]
    public async Task Damaged_log_of_replicas_refuses_the_start_with_advice_that_works()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);
        await cluster.StartAsync("a");
        await cluster.StopAllAsync();
        string folder = cluster.Site.PathOf("a", "replicas");
        using (FileStream file = File.OpenWrite(Directory.GetFiles(folder, "*.log").Single()))
        {
            file.Position = 4096 + 40;
            file.Write("damage"u8);
        }

        await cluster.ShouldRefuseAsync("a", [], ExitCode.DataRefused, folder, "damaged frame", "move that folder away", "partition recover");

        Directory.Move(folder, cluster.Site.PathOf("damaged"));
        await cluster.FoundAsync();
        await cluster.ShouldServeAsync("a");
    }

    [Theory]
    [InlineData("Cluster:HoldsReplicas=true", "only the agents of a fleet")]
    [InlineData("Topics:DurabilityDefault=Quorum", "a single server has no replicas")]
    public async Task Single_server_refuses_settings_for_replicas(string setting, string phrase)
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);

        await cluster.ShouldRefuseAsync("a", [.. TestCluster.Unified, setting], ExitCode.InvalidConfiguration, phrase);
    }
}
