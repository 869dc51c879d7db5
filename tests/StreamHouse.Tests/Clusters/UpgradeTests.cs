using StreamHouse.Replication;
using StreamHouse.Replication.Nodes;
using StreamHouse.Replication.Ports;
using StreamHouse.Storage.Metadata;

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

    [Theory]
    [InlineData("abc")]
    [InlineData("a")]
    public async Task A_node_names_the_release_before_060_that_it_waits_for_and_starts_once_all_are_upgraded(string old)
    {
        await using BareNodes nodes = new();
        await Task.WhenAll(nodes.Site.Seeds.Select(name => nodes.StartAsync(name, old.Contains(name, StringComparison.Ordinal) ? CreateOld : null)));
        await Eventually.TrueAsync(() => nodes["a"].Roster!.Nodes is { Count: 3 } all && all.Count(node => node.IsTooOld()) == old.Length);
        foreach (string name in nodes.Site.Seeds)
        {
            await nodes.StopAsync(name);
        }

        ReplicatedNode? first = null;
        Task starting = nodes.StartAsync("a", (options, ports) => first = new(options, ports));

        await Eventually.TrueAsync(() => first?.WaitsFor.Contains("Upgrade through 0.6.0", StringComparison.Ordinal) == true);
        await Task.WhenAll(starting, nodes.StartAsync("b"), nodes.StartAsync("c"));
        await Eventually.TrueAsync(() => !nodes["a"].Roster!.Nodes.Any(node => node.IsTooOld()));
    }

    private static ReplicatedNode CreateOld(NodeOptions options, NodePorts ports) =>
        new(options with { Version = "0.5.0", Schema = Migrations.WithQueues - 1 }, ports);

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
