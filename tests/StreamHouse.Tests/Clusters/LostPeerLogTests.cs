using StreamHouse.Client;
using StreamHouse.Tests.Sites;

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
        string[] Lines(string text) => [.. cluster.Site.LogOf("b").All.Where(line => line.Contains(text, StringComparison.Ordinal))];

        await cluster.StopAsync("c");

        // A busy machine can cause further suspicions, but each follows a return.
        await Eventually.TrueAsync(() => Lines("'c' do not respond").Length > 0 && Lines("'c' seems down").Length > 0);
        bool[] isDown = [.. Lines("Node 'c' ").Select(line => line.Contains("seems down", StringComparison.Ordinal))];
        isDown.Zip(isDown.Skip(1)).ShouldNotContain((true, true));
    }
}
