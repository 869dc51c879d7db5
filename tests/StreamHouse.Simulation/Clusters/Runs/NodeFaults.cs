using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Replication.Calls;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Clusters.Runs;

/// <summary>Draws the faults of a Raft cluster. A fault that would destroy more than the cluster can survive does nothing.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="length">All faults end within this time.</param>
/// <param name="mayLose">Whether the objects survive the loss of a machine's disk now.</param>
internal sealed class NodeFaults(SimCluster cluster, TimeSpan length, Func<SimMachine, bool> mayLose)
{
    /// <summary>Flips bits in a machine's objects. Null if the clients cannot take that.</summary>
    public Action<SimMachine>? Flip { get; init; }

    public List<Fault> Draw(SimRandom random) =>
        [.. Enumerable.Range(0, random.Between(1, 7)).Select(_ => DrawOne(random.Fork(), length * random.NextDouble())).OrderBy(f => f.At)];

    private Fault DrawOne(SimRandom random, TimeSpan at)
    {
        (SimMachine drawn, SimMachine other, bool hitsLeader) = (random.Pick(cluster.Machines), random.Pick(cluster.Machines), random.Chance(0.5));
        TimeSpan time = TimeSpan.FromMilliseconds(random.Between(100, 10_000));
        time = time < length - at ? time : length - at;
        (string What, Action<SimMachine> Apply) fault = random.Next(20) switch
        {
            0 or 1 => ("is killed", m => m.Kill()),
            2 or 3 => ("loses power", m => m.LosePower()),
            4 => ("and all others lose power", _ => cluster.Machines.ToList().ForEach(m => m.LosePower())),
            5 or 6 => ("is wiped", Wipe),
            7 => ($"pauses for {time}", m => Pause(m, time)),
            8 or 9 => ($"pauses for half of {time} without a network", m => PauseAlone(m, time)),
            10 => ($"is cut off for {time}", m => cluster.Wires.Isolate(m, time)),
            11 => ($"cannot send to {other.Name} for {time}", m => cluster.Wires.Cut(m, other, time)),
            12 => ($"and all others lose 30 % for {time}", _ => During(time, () => cluster.Wires.Loss = 0.3, () => cluster.Wires.Loss = 0)),
            13 => ("or another gets a batch of writes late", _ => cluster.Wires.Late = (CallNames.Write, TimeSpan.FromSeconds(10) + (time / 3))),
            14 => ($"has a slow disk for {time}", m => During(
                time, () => m.Folder.SyncTimeMax = TimeSpan.FromSeconds(1), () => m.Folder.SyncTimeMax = TimeSpan.FromMilliseconds(4))),
            15 => ("has a full disk", m => m.Folder.Capacity -= Math.Max(0, m.Folder.FreeBytes - m.Options.ReservedBytes - SimFolder.FileBytes)),
            16 => ("has flipped bits", m => Flip?.Invoke(m)),
            17 => ($"stays down for {time}", m => Hold(m, time)),
            _ => ("is asked to leave", Leave),
        };
        return new(at, $"{(hitsLeader ? "the leader" : drawn.Name)} {fault.What}", _ => fault.Apply((hitsLeader ? cluster.Leader : null) ?? drawn));
    }

    private void During(TimeSpan time, Action begin, Action end)
    {
        begin();
        cluster.Kernel.Schedule(cluster.Kernel.World, time, _ => end(), null);
    }

    private void Pause(SimMachine machine, TimeSpan time) => During(time, machine.Process.Pause, machine.Process.Resume);

    // A leader wakes up deposed, and hears nothing of it.
    private void PauseAlone(SimMachine machine, TimeSpan time)
    {
        cluster.Wires.Isolate(machine, time);
        Pause(machine, time / 2);
    }

    private void Hold(SimMachine machine, TimeSpan time)
    {
        if (!machine.IsHeld && machine.Failure is null)
        {
            machine.Kill();
            During(time, () => machine.IsHeld = true, () => machine.IsHeld = false);
        }
    }

    private void Wipe(SimMachine machine)
    {
        if (cluster.Shape.Voters > 1 && machine.Serves && cluster.IsSettled() && mayLose(machine))
        {
            cluster.Kernel.Trace.Add(machine.Name, $"is wiped");
            machine.Wipe();
        }
    }

    private void Leave(SimMachine machine)
    {
        if (machine is { Serves: true, Node: { } node } && cluster.Roster.Nodes.All(n => n.State == NodeState.Member))
        {
            machine.Process.Start(async () =>
            {
                try
                {
                    await node.Admin.LeaveAsync(machine.Name, null, force: false, CancellationToken.None);
                }
                catch (BrokerException e) when (e.Code is BrokerErrorCode.InvalidRequest or BrokerErrorCode.TimedOut)
                {
                    // Too few nodes would remain, or no leader has answered.
                }
            });
        }
    }
}
