using System.Globalization;
using StreamHouse.Contracts.Topics;
using StreamHouse.Replication.Routing;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Quorums;

/// <summary>Counts the messages and the metadata writes of each agent, which leads ten partitions. The trace has the figures.</summary>
internal sealed class QuorumTraffic(int agents) : Scenario
{
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(10);

    public static IReadOnlyList<QuorumTraffic> All { get; } = [new(10), new(30), new(100)];

    public override string Name => $"traffic of {agents}";

    public override long StepsMax => agents * 500_000L;

    public override async Task RunAsync(SimRun run)
    {
        run.World.Database.SharedChanges = new();
        using QuorumFleet fleet = new(run) { Tick = TimeSpan.FromMilliseconds(100) };
        await fleet.StartAsync(agents);
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(3));
        long writes = 0;
        run.World.Database.Calling = (_, name) => writes += MetadataMethod.IsNameOfRead(name) ? 0 : 1;
        TopicPartition[] partitions = [];

        await CountAsync("a new topic", async () => partitions = await fleet.CreateAsync("topic", 10 * agents, new(Factor: 3)));
        await fleet.SettleAsync();
        await CountAsync("rest", () => Task.CompletedTask);
        await CountAsync("a batch for each partition", async () =>
        {
            foreach (Task append in Array.ConvertAll(partitions, partition => new QuorumScript(run, fleet, partition).AppendAsync()))
            {
                await append;
            }
        });
        await CountAsync("a kill", () =>
        {
            SimMachine victim = fleet.Machines[1];
            victim.IsHeld = true;
            victim.Kill();
            return run.UntilAsync(() => fleet.Rows.All(fleet.IsLed), "new leaders");
        });

        async Task CountAsync(string phase, Func<Task> work)
        {
            (long frames, long calls, long written) = (fleet.Cluster.Wires.Messages, run.World.Network.Messages, writes);
            Task window = run.Kernel.DelayAsync(Window);
            await work();
            await window;
            (frames, calls, written) = (fleet.Cluster.Wires.Messages - frames, run.World.Network.Messages - calls, writes - written);
            string figures = string.Create(
                CultureInfo.InvariantCulture, $"{frames / agents} frames of Raft, {calls / agents} other messages, {written / agents} writes");
            run.Kernel.Trace.Add("traffic", $"in 10 s with {phase}, each agent has {figures}");
            Require(calls < 30 * agents && written < 20 * agents, $"With {phase}, the traffic grows with the square: {figures}.");
        }
    }
}
