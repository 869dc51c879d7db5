using StreamHouse.Client;
using StreamHouse.Replication.Rosters;
using StreamHouse.Services.Starting;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Clusters;

/// <summary>Flipped bits and deleted files.</summary>
[Full]
public sealed class DamagedFolderTests
{
    [Theory]
    [InlineData("bit in the log", "damaged")]
    [InlineData("bit in node.json", "is damaged, or was edited")]
    [InlineData("no log", "was deleted")]
    [InlineData("bit in metadata.db", "metadata.db is damaged")]
    [InlineData("no metadata.db", "The file was deleted")]
    [InlineData("no node.json", "no node.json")]
    public async Task A_damaged_voter_is_refused_and_returns_as_a_new_node_by_the_advice(string damage, string problem)
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);
        await cluster.FoundAsync();
        await cluster.StopAsync("a");
        Damage(cluster.Site.PathOf("a"), damage);

        await cluster.ShouldRefuseAsync("a", [], ExitCode.DataRefused, problem, "empty its data folder except for 'objects'");

        cluster.Site.EmptyExceptObjects("a");
        await cluster.StartAsync("a");
        await cluster.ShouldServeAsync("a");
        await cluster.AwaitNodesAsync("a", nodes => nodes.Find("a") is { Id: 4, Seat: NodeSeat.Voter });
    }

    [Theory]
    [InlineData("bit in the log")]
    [InlineData("no log")]
    [InlineData("bit in node.json")]
    [InlineData("no node.json")]
    public async Task The_only_voter_is_told_to_recover_instead_of_emptying_its_folder(string damage)
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);
        await cluster.FoundAsync();
        await cluster.StopAsync("a");
        Damage(cluster.Site.PathOf("a"), damage);

        await cluster.ShouldRefuseAsync("a", [], ExitCode.DataRefused, "--recover");

        await cluster.RecoverAsync("a");
        await cluster.StartAsync("a");
        await cluster.ShouldServeAsync("a");
    }

    [Fact]
    [Long("It starts its cluster several times, and shorter tests of that run in CI.")]
    public async Task A_recovered_node_is_the_only_voter_until_the_others_return_and_they_follow_its_second_recovery()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);
        await cluster.FoundAsync();
        await cluster.AwaitWholeAsync("a");
        await cluster.StopAllAsync();
        await cluster.RecoverAsync("a");
        Damage(cluster.Site.PathOf("a"), "no node.json");

        await cluster.ShouldRefuseAsync("a", [], ExitCode.DataRefused, "only voter", "--recover");

        await cluster.RecoverAsync("a");
        await cluster.StartAllAsync("a", "b", "c");
        await cluster.ShouldServeAsync("b");
        cluster.Site.LogOf("b").All.ShouldContain(line => line.Contains("Another node has recovered the cluster"));
        NodeRecord.Decode(await File.ReadAllBytesAsync(cluster.Site.PathOf("b", "node.json")), "b")!.Cluster.Generation.ShouldBe(2);
    }

    [Fact]
    public async Task A_folder_with_only_the_metadata_of_a_voter_is_not_for_a_single_server_or_another_name()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);
        await cluster.FoundAsync();
        await cluster.StopAsync("a");
        Damage(cluster.Site.PathOf("a"), "no node.json and no log");

        await cluster.ShouldRefuseAsync("a", TestCluster.Unified, ExitCode.DataRefused, "belongs to a node of a Raft cluster");
        await cluster.ShouldRefuseAsync("a", [], ExitCode.DataRefused, "no node.json", "--recover");
        await cluster.ShouldRefuseAsync("a", ["Cluster:AgentId=z"], ExitCode.DataRefused, "no node.json", "'a'", "Cluster:AgentId");

        await cluster.RecoverAsync("a");
        await cluster.StartAsync("a");
        await cluster.ShouldServeAsync("a");
    }

    [Fact]
    [Long("The simulation has the same incident.")]
    public async Task A_flipped_bit_in_an_object_is_read_from_another_copy_and_mended()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);
        await cluster.FoundAsync();
        await cluster.AwaitWholeAsync("a");
        await cluster.StopAsync("a");
        string path = Directory.GetFiles(cluster.Site.PathOf("a", "objects"), "*.seg", SearchOption.AllDirectories)
            .First(file => File.ReadAllBytes(file).AsSpan().IndexOf("record-1"u8) >= 0);
        byte[] sound = await File.ReadAllBytesAsync(path);
        Flip(path, bytes => bytes.AsSpan().IndexOf("record-1"u8));
        await cluster.StartAsync("a");

        // The leader of the partition reads its own copy first.
        await using StreamHouseClient client = cluster.Connect("a");
        await client.Admin.MovePartitionAsync(new(TestCluster.Topic, 0), "a");
        await Eventually.TrueAsync(async () => (await client.Admin.GetTopicAsync(TestCluster.Topic)).Partitions[0].Leader == "a");

        await cluster.ShouldServeAsync("a");
        await Eventually.TrueAsync(() => Record.Exception(() => File.ReadAllBytes(path).ShouldBe(sound)) is null);
    }

    private static void Damage(string folder, string damage)
    {
        switch (damage)
        {
            case "bit in the log":
                // Entries follow the topic's creation, so it cannot pass for the torn end of a write.
                Flip(Directory.GetFiles(Path.Combine(folder, "raft"), "*.log").Max()!, bytes => bytes.AsSpan().IndexOf("orders"u8));
                break;
            case "bit in node.json":
                Flip(Path.Combine(folder, "node.json"), bytes => bytes.AsSpan().IndexOf("\"Starts\":"u8) + "\"Starts\":".Length);
                break;
            case "bit in metadata.db":
                Flip(Path.Combine(folder, "metadata.db"), bytes => bytes.AsSpan().IndexOf("orders"u8));
                break;
            case "no log":
                Directory.Delete(Path.Combine(folder, "raft"), recursive: true);
                break;
            case "no metadata.db":
                Array.ForEach(Directory.GetFiles(folder, "metadata.db*"), File.Delete);
                break;
            case "no node.json and no log":
                Damage(folder, "no node.json");
                Damage(folder, "no log");
                break;
            default:
                File.Delete(Path.Combine(folder, "node.json"));
                break;
        }
    }

    private static void Flip(string path, Func<byte[], int> place)
    {
        byte[] bytes = File.ReadAllBytes(path);
        bytes[place(bytes)] ^= 1;
        File.WriteAllBytes(path, bytes);
    }
}
