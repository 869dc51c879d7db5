using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.Scenarios;
using StreamHouse.Simulation.World.Network;
using StreamHouse.Simulation.World.Nodes;

namespace StreamHouse.Simulation.Quorums;

/// <summary>Asks the leader, its predecessor and the API server for the linearizable end. It never waits, so a paused leader gets requests.</summary>
internal sealed class EndProbeActor(SimRun run, QuorumFleet fleet, string name, TopicPartition partition) : Actor(run.World, name)
{
    /// <summary>Asks one server, and notes its answer for the check of linearizability.</summary>
    public static async Task AskAsync(SimRun run, SimNode node, TopicPartition partition)
    {
        TimeSpan began = run.Kernel.Now;
        try
        {
            OffsetResult end = await new SimConnection(run.World.Network, run.Kernel.World, node).CallAsync(
                b => b.Partitions.FindOffsetAsync(partition, OffsetQuery.Latest, 0, ReadConsistency.Linearizable, CancellationToken.None),
                TimeSpan.FromSeconds(5));
            run.Model[partition].Ends.Add(new EndOperation(began, run.Kernel.Now, end.Offset));
        }
        catch (Exception e) when (ClientLink.IsFailure(e))
        {
            // A refusal promises nothing.
        }
    }

    protected override async Task RunAsync()
    {
        (SimNode former, SimNode leader) = (fleet.Api, fleet.Api);
        while (!Finishing)
        {
            if (fleet.LeaderOf(partition)?.Engine is { } now && now != leader)
            {
                (former, leader) = (leader, now);
            }
            SimNode asked = Random.Pick([former, leader, fleet.Api]);
            Process.Start(() => AskAsync(run, asked, partition));
            await PauseAsync(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(1));
        }
    }
}
