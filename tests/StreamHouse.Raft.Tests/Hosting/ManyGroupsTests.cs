using static StreamHouse.Raft.Tests.Hosting.TestCluster;

namespace StreamHouse.Raft.Tests.Hosting;

[Full]
public sealed class ManyGroupsTests
{
    private const int Groups = 60;

    [Fact]
    public async Task Idle_groups_sleep_also_while_a_node_is_down_and_wake_for_work()
    {
        await using TestCluster cluster = new() { Groups = Groups };
        await cluster.StartAllAsync();
        await WriteToAllAsync(cluster, "first");
        await UntilAllSleepAsync(cluster);

        await cluster.StopAsync(2);
        await Eventually.TrueAsync(
            () => Enumerable.Range(0, Groups).All(g => cluster.Nodes.Any(n => n.Groups[g].IsLeader)), "all groups are led without a request");
        await WriteToAllAsync(cluster, "second");
        await UntilAllSleepAsync(cluster);

        TestNode back = await cluster.StartAsync(2);
        await Eventually.TrueAsync(() => back.Journals.All(j => j.Commands.Contains("second")), "the node catches up without a request");
        await UntilAllSleepAsync(cluster);

        await cluster.StopAsync(1);
        await cluster.StopAsync(3);
        await Eventually.TrueAsync(() => back.Host.AwakeGroups == 0 && back.Groups.All(g => g.Leader is null), "groups without a majority sleep");
        await cluster.StartAsync(1);
        (await ReadAsync(back, Groups - 1)).ShouldBe(["first", "second"]);
    }

    [Fact]
    public async Task Sleeping_groups_leave_a_silent_leader()
    {
        await using TestCluster cluster = new() { Groups = 6, HasRelays = true };
        await cluster.StartAllAsync();
        TestNode silent = await cluster.LeaderAsync();
        await UntilAllSleepAsync(cluster);

        cluster.Isolate(silent.Id);

        await Eventually.TrueAsync(
            () => Enumerable.Range(0, 6).All(g => !silent.Groups[g].IsLeader && cluster.Nodes.Any(n => n.Groups[g].IsLeader)), "the others lead");
        cluster.Heal();
        await Eventually.TrueAsync(() => silent.Groups.All(g => g.Leader is not null), "the node learns of the new leaders");
        await UntilAllSleepAsync(cluster);
    }

    [Fact]
    public async Task One_sync_serves_all_groups()
    {
        await using TestCluster cluster = new() { Size = 1, Groups = Groups };
        TestNode node = await cluster.StartAsync(1);
        await WriteToAllAsync(cluster, "first");
        node.Log.Hang();
        int before = node.Log.Writes;

        Task[] writes = [.. node.Groups.Select(g => g.ProposeAsync("second"u8.ToArray(), CancellationToken.None))];
        // A worker hands over its records at the end of a round, so the second status comes after that.
        for (int round = 0; round < 2; round++)
        {
            await Task.WhenAll(node.Groups.Select(g => g.GetStatusAsync(CancellationToken.None)));
        }
        node.Log.Resume();
        await Task.WhenAll(writes).WaitAsync(Eventually.Limit, CancellationToken.None);

        node.Log.GroupsInOneWriteMax.ShouldBeGreaterThanOrEqualTo(Groups / 2);
        (node.Log.Writes - before).ShouldBeLessThan(10);
    }

    private static Task<TestNode[]> WriteToAllAsync(TestCluster cluster, string command) =>
        Task.WhenAll(Enumerable.Range(0, Groups).Select(group => cluster.WriteAsync(command, group)));

    private static Task UntilAllSleepAsync(TestCluster cluster) => Eventually.TrueAsync(
        () => cluster.Nodes.All(n => n.Host.AwakeGroups == 0 && n.Groups.All(g => g.Leader is not null)), "all groups have a leader and sleep");
}
