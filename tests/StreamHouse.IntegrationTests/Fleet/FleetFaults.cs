using StreamHouse.Client;
using StreamHouse.IntegrationTests.Objects;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>Faults of a fleet. Each task completes when its fault has ended.</summary>
internal static class FleetFaults
{
    private const int SigStop = 19;
    private const int SigCont = 18;

    /// <summary>The system ends a connection after this time without an answer to its keep-alive probes.</summary>
    private static readonly TimeSpan KeepAliveTimeout = TimeSpan.FromSeconds(4);

    /// <summary>The faults in which one server loses one store. It must step aside, say why, and return with the store.</summary>
    public static IReadOnlyList<(string Name, Func<TestFleet, FleetNode, Task> Run)> OfOneServer { get; } =
    [
        ("PostgreSQL refuses a server", RefuseDatabaseAsync),
        ("the requests of a server to PostgreSQL are lost", (fleet, node) => CutDatabaseAsync(fleet, node, LinkDirections.ToServer)),
        ("the responses of PostgreSQL to a server are lost", (fleet, node) => CutDatabaseAsync(fleet, node, LinkDirections.ToClient)),
        ("the bucket resets the connections of a server", (fleet, node) => CutBucketAsync(fleet, node, StoreFault.Reset)),
        ("the requests of a server to the bucket hang", (fleet, node) => CutBucketAsync(fleet, node, StoreFault.Stall)),
        ("the responses of the bucket to a server are lost", (fleet, node) => CutBucketAsync(fleet, node, StoreFault.LostAnswer)),
    ];

    /// <summary>All faults by name.</summary>
    public static IReadOnlyList<(string Name, Func<TestFleet, Random, Task> Run)> All { get; } =
    [
        ("a server is killed", KillAsync),
        ("a server stops and starts", StopAsync),
        ("a server is frozen for longer than its session lives", FreezeAsync),
        ("a server cannot send to another", CutPairAsync),
        ("no other server can send to a server", IsolateAsync),
        ("PostgreSQL restarts", RestartDatabaseAsync),
        ("PostgreSQL is cut off", CutDatabaseAsync),
        ("the bucket fails in every way", BreakBucketAsync),
        ("the bucket is overloaded while a server starts", StartWithoutBucketAsync),
        ("the bucket hangs for all servers", StallBucketAsync),
        .. OfOneServer.Select(f => (f.Name, (Func<TestFleet, Random, Task>)((fleet, random) => f.Run(fleet, Pick(fleet, random))))),
    ];

    private static async Task KillAsync(TestFleet fleet, Random random)
    {
        FleetNode node = Pick(fleet, random);
        await node.KillAsync();
        await RealTime.PassAsync(random.Next(3000));
        await node.StartAsync();
    }

    private static async Task StopAsync(TestFleet fleet, Random random)
    {
        FleetNode node = Pick(fleet, random);
        await node.StopAsync();
        await RealTime.PassAsync(random.Next(1000));
        await node.StartAsync();
    }

    private static async Task FreezeAsync(TestFleet fleet, Random random)
    {
        FleetNode node = Pick(fleet, random);
        node.Process.Signal(SigStop);
        await RealTime.PassAsync(TestFleet.SessionTimeToLive + TimeSpan.FromSeconds(3));
        node.Process.Signal(SigCont);
    }

    // The third server reaches both, so none may lose a partition.
    private static Task CutPairAsync(TestFleet fleet, Random random) => WithoutMovesAsync(fleet, async () =>
    {
        FleetNode[] nodes = [.. fleet.Nodes];
        random.Shuffle(nodes);
        await CutAsync([(nodes[0], nodes[1])], () => RealTime.PassAsync(TestFleet.SessionTimeToLive));
    });

    private static async Task IsolateAsync(TestFleet fleet, Random random)
    {
        FleetNode node = Pick(fleet, random);
        await CutAsync(
            [.. fleet.Nodes.Where(n => n != node).Select(n => (n, node))],
            () => fleet.UntilAsync(node, "is unreachable and leads nothing", agent => agent is { State: AgentState.Unreachable, Partitions: 0 }));
        await ReturnsAsync(fleet, node);
    }

    // No connection works if the packets of one direction are lost.
    private static async Task CutAsync((FleetNode From, FleetNode To)[] pairs, Func<Task> meanwhile)
    {
        TcpProxy[] links = [.. pairs.SelectMany(p => new[] { p.To.Peers[p.From], p.From.Peers[p.To] })];
        foreach ((FleetNode from, FleetNode to) in pairs)
        {
            to.Peers[from].Cut(LinkDirections.ToServer);
            from.Peers[to].Cut(LinkDirections.ToClient);
        }
        await RealTime.PassAsync(KeepAliveTimeout);
        Array.ForEach(links, link => link.Reset());
        await meanwhile();
        Array.ForEach(links, link => link.Heal());
    }

    private static Task RestartDatabaseAsync(TestFleet fleet, Random random) => WithoutMovesAsync(fleet, fleet.RestartDatabaseAsync);

    private static Task CutDatabaseAsync(TestFleet fleet, Random random) => WithoutMovesAsync(fleet, async () =>
    {
        fleet.Nodes.ForEach(n => n.Database.Cut());
        await RealTime.PassAsync(TestFleet.SessionTimeToLive * 2);
        fleet.Nodes.ForEach(n => n.Database.Heal());
    });

    private static async Task CutDatabaseAsync(TestFleet fleet, FleetNode node, LinkDirections directions)
    {
        node.Database.Cut(directions);
        await StepsAsideAsync(fleet, node, AgentState.Expired);
        node.Database.Heal();
        await ReturnsAsync(fleet, node);
    }

    private static async Task RefuseDatabaseAsync(TestFleet fleet, FleetNode node)
    {
        node.Database.Refuse();
        node.Database.Reset();
        await StepsAsideAsync(fleet, node, AgentState.Expired);
        node.Database.Accept();
        await ReturnsAsync(fleet, node);
    }

    private static Task StallBucketAsync(TestFleet fleet, Random random) => WithoutMovesAsync(fleet, async () =>
    {
        fleet.Nodes.ForEach(n => n.Bucket.Break(StoreFault.Stall));
        await RealTime.PassAsync(random.Next(9000, 12000));
        fleet.Nodes.ForEach(n => n.Bucket.Heal());
    });

    private static async Task BreakBucketAsync(TestFleet fleet, Random random)
    {
        foreach (StoreFault fault in Enum.GetValues<StoreFault>())
        {
            fleet.Nodes.ForEach(n => n.Bucket.Break(fault, random.Next(1, 70)));
            await RealTime.PassAsync(random.Next(200, 1000));
            fleet.Nodes.ForEach(n => n.Bucket.Heal());
        }
    }

    private static async Task StartWithoutBucketAsync(TestFleet fleet, Random random)
    {
        FleetNode node = Pick(fleet, random);
        await node.StopAsync();
        fleet.Nodes.ForEach(n => n.Bucket.Break(StoreFault.SlowDown));
        Task start = node.StartAsync();
        await RealTime.PassAsync(random.Next(3000, 6000));
        fleet.Nodes.ForEach(n => n.Bucket.Heal());
        await start;
    }

    private static async Task CutBucketAsync(TestFleet fleet, FleetNode node, StoreFault fault)
    {
        node.Bucket.Break(fault);
        await StepsAsideAsync(fleet, node, AgentState.Draining);
        node.Bucket.Heal();
        await ReturnsAsync(fleet, node);
    }

    private static Task StepsAsideAsync(TestFleet fleet, FleetNode node, AgentState state) => fleet.UntilAsync(
        node, "has stepped aside and says why", agent => agent is { Partitions: 0, Reason.Length: > 0, Fault.Length: > 0 } && agent.State == state);

    private static Task ReturnsAsync(TestFleet fleet, FleetNode node) =>
        fleet.UntilAsync(node, "is in service again", agent => agent is { State: AgentState.Running } && (node.IsApi || agent.Partitions > 0));

    // All servers keep running, so none may lose a partition.
    private static async Task WithoutMovesAsync(TestFleet fleet, Func<Task> outage)
    {
        await fleet.UntilSettledAsync();
        long[] before = await fleet.LeaderEpochsAsync(FleetAudit.KafkaTopic);
        await outage();
        await RealTime.PassAsync(TestFleet.SessionTimeToLive);
        (await fleet.LeaderEpochsAsync(FleetAudit.KafkaTopic)).ShouldBe(before, $"Partitions have moved.\n{fleet.Logs()}");
    }

    private static FleetNode Pick(TestFleet fleet, Random random) => fleet.Nodes[random.Next(fleet.Nodes.Count)];
}
