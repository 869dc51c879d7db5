using StreamHouse.Client;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Clusters;

/// <summary>A node runs two hosts of Raft, and both notice a lost peer.</summary>
[Full]
public sealed class LostPeerLogTests
{
    [Fact]
    public async Task Stopped_node_seems_down_once()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);
        await cluster.FoundAsync(RecordDurability.Quorum);
        await cluster.AwaitReplicasAsync("b", "a", "b", "c");
        int before = cluster.Site.LogOf("b").All.Count();
        int Count(string text) => cluster.Site.LogOf("b").All.Skip(before).Count(line => line.Contains(text, StringComparison.Ordinal));

        await cluster.StopAsync("c");

        await Eventually.TrueAsync(() => Count("seems down") > 0 && Count("do not respond") > 0);
        Count("seems down").ShouldBe(1);
    }
}
