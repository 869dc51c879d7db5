using StreamHouse.Broker.Quorum.Replication;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.Scenarios;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Metadata;

namespace StreamHouse.Simulation.Quorums;

/// <summary>Draws the faults of a fleet with replicas. All have ended when the time of work is over.</summary>
/// <param name="mayWipe">False if some partition may get fewer than three replicas.</param>
internal sealed class QuorumFaults(QuorumFleet fleet, IReadOnlyList<TopicPartition> partitions, TimeSpan length, bool mayWipe)
{
    private SimWires Wires => fleet.Cluster.Wires;

    public List<Fault> Draw(SimRandom random) =>
        [.. Enumerable.Range(0, random.Between(1, 6)).Select(_ => DrawOne(random.Fork(), length * random.NextDouble())).OrderBy(f => f.At)];

    private Fault DrawOne(SimRandom random, TimeSpan at)
    {
        TimeSpan time = TimeSpan.FromMilliseconds(Math.Min(random.Between(100, 6000), (length - at).TotalMilliseconds));
        if (random.Chance(0.2))
        {
            return random.Chance(0.5) ? FaultPlan.OnMetadata(random, at, time) : FaultPlan.OnObjects(random, at, time);
        }
        (SimMachine drawn, SimMachine other) = (random.Pick(fleet.Machines), random.Pick(fleet.Machines));
        (TopicPartition partition, bool hitsLeader) = (random.Pick(partitions), random.Chance(0.6));
        TailEntryKind kind = random.Pick([TailEntryKind.Open, TailEntryKind.Batch, TailEntryKind.Tiered]);
        (string What, Action<SimWorld, SimMachine> Apply) fault = random.Next(22) switch
        {
            0 or 1 => ("is killed", (_, m) => m.Kill()),
            2 or 3 => ("loses power", (_, m) => m.LosePower()),
            4 => ("and all others lose power", (_, _) => fleet.Machines.ToList().ForEach(m => m.LosePower())),
            5 or 6 => ("is wiped", (_, m) => Wipe(m)),
            7 or 8 => ($"pauses for {time}", (w, m) => FaultPlan.During(w, time, m.Process.Pause, m.Process.Resume)),
            9 or 10 => ($"is cut off from the other agents for {time}", (_, m) => Wires.Isolate(m, time)),
            11 => ($"cannot send to {other.Name} for {time}", (_, m) => Wires.Cut(m, other, time)),
            12 => ($"and all others lose 10 % for {time}", (w, _) => FaultPlan.During(w, time, () => Wires.Loss = 0.1, () => Wires.Loss = 0)),
            13 => ("has a slow disk", (_, m) => m.Folder.SyncTimeMax = TimeSpan.FromSeconds(1)),
            14 => ("has a full disk", (_, m) => m.Folder.Capacity = SimFolder.FileBytes),
            15 => ($"stays down for {time}", (w, m) => Hold(w, m, time)),
            16 => ("stops", (w, m) => _ = m.Engine!.StopAsync(TimeSpan.FromSeconds(8))),
            17 => ($"is cut off from the metadata for {time}", (w, m) => w.Database.CutOff[m.Process.Name] = w.Kernel.Now + time),
            18 => ("loses its session", EndSession),
            19 => ($"refuses the next {kind}", (_, m) => fleet.HostOf(m).Refuses = kind),
            20 => ($"and all others lose the bucket for {time}", (w, _) =>
                FaultPlan.During(w, time, () => w.Bucket.Faults = new() { FailsBefore = 1 }, () => w.Bucket.Faults = new())),
            _ => ("sees the API server die", (_, _) => fleet.Api.Kill()),
        };
        return new(at, $"{(hitsLeader ? "a leader" : drawn.Name)} {fault.What}",
            w => fault.Apply(w, (hitsLeader ? fleet.LeaderOf(partition) : null) ?? drawn));
    }

    private static void Hold(SimWorld world, SimMachine machine, TimeSpan time)
    {
        machine.Kill();
        FaultPlan.During(world, time, () => machine.IsHeld = true, () => machine.IsHeld = false);
    }

    private static void EndSession(SimWorld world, SimMachine machine)
    {
        if (machine.Engine!.Broker is { } broker)
        {
            _ = FaultPlan.EndSessionAsync(SimMetadataStore.Connect(world.Database, world.Kernel.World), broker.Server.Incarnation);
        }
    }

    // The first wipe may come at any time. Another one waits until the last lost disk is replaced everywhere.
    private void Wipe(SimMachine machine)
    {
        if (mayWipe
            && (fleet.Machines.All(m => m.Wipes == 0) || (fleet.Machines.All(m => m.Engine!.Broker is not null) && fleet.Watch.AreAllWhole())))
        {
            fleet.Cluster.Kernel.Trace.Add(machine.Name, $"is wiped");
            machine.Wipe();
        }
    }
}
