using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Contracts;
using StreamHouse.Replication;
using StreamHouse.Replication.Nodes;
using StreamHouse.Replication.Ports;
using StreamHouse.Storage.Metadata;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Clusters;

[Full]
public sealed class UpgradeTests
{
    [Fact]
    public async Task A_newer_voter_takes_the_lead_and_migrates_all_and_an_older_voter_still_restarts()
    {
        await using BareNodes nodes = new();
        await Task.WhenAll(nodes.Site.Seeds.Select(name => nodes.StartAsync(name)));

        await nodes.StopAsync("c");
        await nodes.StartAsync("c", CreateNewer);

        await Eventually.TrueAsync(() => nodes.Leader == nodes["c"]);
        await nodes.AwaitEqualTablesAsync();
        (await nodes.ReadAsync("a", session => session.Scalar("SELECT moons FROM planets"))).ShouldBe(2);

        await nodes.StopAsync("a");
        await nodes.StartAsync("a");
        await nodes.StopAsync("c");

        await Eventually.TrueAsync(async () => (await nodes["a"].Admin.ListAsync(CancellationToken.None)).Leader is "a" or "b");
        (await nodes["a"].Metadata.Store.ListTopicsAsync(CancellationToken.None)).ShouldBeEmpty();
        (await nodes.ReadAsync("a", session => session.Scalar("SELECT max(version) FROM schema_version"))).ShouldBe(Migrations.Current + 1);
    }

    [Fact]
    public async Task A_stopped_node_without_quorum_topics_keeps_them_out_and_delays_no_other_topic()
    {
        await using BareNodes nodes = new();
        await Task.WhenAll(
            nodes.StartAsync("a"), nodes.StartAsync("b"), nodes.StartAsync("c", (options, ports) => new(options with { Schema = 26 }, ports)));
        await nodes.StopAsync("c");
        ClusterFollower cluster = new(nodes["a"].Metadata.Store, TimeProvider.System);
        ReplicaRules rules = new(cluster, new(), nodes["a"].MeasureCluster, new ManualTimeProvider(), new());

        await rules.AwaitHoldersAsync(durability: null, factor: null, CancellationToken.None).WaitAsync(Eventually.Limit);
        Should.Throw<BrokerException>(() => rules.BeginPlacing()(1, new(Factor: 3))).Message.ShouldStartWith("Server 'c' has a version without");

        await nodes.StartAsync("c");
        await Eventually.TrueAsync(() => nodes["a"].MeasureCluster().Older is null);
    }

    private static ReplicatedNode CreateNewer(NodeOptions options, NodePorts ports) =>
        new(options with { Version = "99.0.0", Schema = Migrations.Current + 1, Migrate = Migrate }, ports);

    private static int Migrate(SqlSession session)
    {
        session.ExecuteOnce("CREATE TABLE planets (name text PRIMARY KEY)");
        session.ExecuteOnce("ALTER TABLE planets ADD COLUMN moons integer");
        session.ExecuteOnce("INSERT INTO planets VALUES ('Mars', 2)");
        session.Execute("INSERT INTO schema_version VALUES (@version, 0)", ("@version", Migrations.Current + 1));
        return Migrations.Current + 1;
    }
}
