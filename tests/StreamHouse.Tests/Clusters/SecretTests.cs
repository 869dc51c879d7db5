using System.Net;
using System.Net.Sockets;
using StreamHouse.Client;
using StreamHouse.Services.Starting;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Clusters;

/// <summary>Follows "The secret" in docs/operate/cluster.md.</summary>
[Full]
public sealed class SecretTests
{
    [Fact]
    public async Task The_secret_is_replaced_without_a_stop_and_the_old_one_is_then_refused()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);
        string[] nodes = cluster.Site.Seeds;
        Array.ForEach(nodes, name => File.WriteAllText(PathOf(name), ClusterSite.Secret));
        await Task.WhenAll(nodes.Select(name => cluster.StartAsync(name, $"Peers:SecretPath={PathOf(name)}")));
        await cluster.CreateTopicAsync(RecordDurability.Quorum);

        await File.WriteAllTextAsync($"{PathOf("a")}.next", "too short");
        Array.ForEach(nodes[1..], WriteNext);
        await ShouldLogAsync(["a"], "The former secret stays in use");
        WriteNext("a");
        await ShouldLogAsync(nodes, ".next' too");
        await ReplaceAsync(nodes[..1]);
        await ReplaceAsync(nodes[1..]);

        await cluster.ShouldRefuseAsync("d", [], ExitCode.InvalidConfiguration, "Peers:SecretPath");

        string PathOf(string name) => cluster.Site.PathOf($"{name}.secret");

        void WriteNext(string name) => File.WriteAllText($"{PathOf(name)}.next", "the next secret of this cluster");

        async Task ReplaceAsync(string[] names)
        {
            Array.ForEach(names, name => File.Move($"{PathOf(name)}.next", PathOf(name), overwrite: true));
            await ShouldLogAsync(names, "now accepts only the secret");
            await cluster.AwaitNodesAsync("a", all => all.VotersLive == 3);
            await cluster.AwaitReplicasAsync("a", nodes);
            await cluster.ShouldServeAsync("a");
        }

        Task ShouldLogAsync(string[] names, string text) =>
            Eventually.TrueAsync(() => names.All(name => cluster.Site.LogOf(name).All.Any(line => line.Contains(text))));
    }

    [Fact]
    public async Task A_stranger_at_a_seed_s_address_hears_only_the_beginning_of_TLS()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);
        using TcpListener stranger = new(IPAddress.Loopback, cluster.Site.PortOf("b"));
        stranger.Start();

        _ = cluster.StartAsync("a");

        // A node of 0.6.0 would end the handshake like this.
        for (int attempt = 0; attempt < 2; attempt++)
        {
            using Socket connection = await stranger.AcceptSocketAsync(Ct);
            byte[] heard = new byte[16 << 10];
            (await connection.ReceiveAsync(heard, Ct) > 0, heard[0], heard[5]).ShouldBe((true, (byte)0x16, (byte)1));
        }
    }
}
