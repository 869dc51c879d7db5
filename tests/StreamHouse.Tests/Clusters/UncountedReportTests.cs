using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Tests.Clusters;

/// <summary>Health and metrics read the first report of a new leader.</summary>
[Full]
public sealed class UncountedReportTests
{
    [Fact]
    public async Task A_lost_object_stays_lost_in_the_first_report_of_a_new_leader()
    {
        await using BareNodes nodes = new();

        // The longest tick keeps a busy machine from causing another election.
        nodes.Site.Shared.Add("Cluster:Tick=200ms");
        await Task.WhenAll(nodes.Site.Seeds.Select(name => nodes.StartAsync(name)));
        await nodes.AwaitEqualTablesAsync();
        await nodes.Leader!.Inside.Replica!.Tenure!.Sql.WriteAsync(
            session => session.Execute(
                "INSERT INTO objects (id, key, bytes, state, changed_at) VALUES (@id, 'lost', 1, 'live', 1)", ("@id", Guid.NewGuid())),
            Ct);
        await Eventually.TrueAsync(async () => (await nodes.Leader!.Admin.ListAsync(Ct)).LostObjects == 1);
        await Eventually.TrueAsync(() => nodes.Site.Seeds.All(name => nodes[name].Admin.Current.LostObjects == 1));

        NodesReport first = await ChangeLeaderAsync(nodes);

        first.LostObjects.ShouldBe(1);
        first.Nodes.ShouldAllBe(node => node.Progress != "The leader counts its copies.");
    }

    private static async Task<NodesReport> ChangeLeaderAsync(BareNodes nodes)
    {
        string leader = await nodes.FindLeaderAsync();
        string observer = nodes.Site.Seeds.First(name => name != leader);
        INodeAdmin admin = nodes[observer].Admin;
        long term = admin.Current.Term;
        Task<NodesReport> first = Eventually.ValueAsync(
            () => Task.FromResult(admin.Current), report => report.Leader is not null && report.Term > term);
        await nodes.StopAsync(leader);
        return await first;
    }
}
