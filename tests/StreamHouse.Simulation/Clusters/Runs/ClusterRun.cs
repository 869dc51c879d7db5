using StreamHouse.Raft.Hosting.Groups;
using StreamHouse.Replication;
using StreamHouse.Replication.Nodes;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.Clusters.Checks;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Clusters.Runs;

/// <summary>A Raft cluster without engines. Clients in each of its processes use the metadata and the objects.</summary>
internal sealed class ClusterRun : IDisposable
{
    private readonly SimRun _run;
    private bool _isWorking;
    private int _busy;

    public ClusterRun(SimRun run, ClusterShape shape, int machines)
    {
        (_run, Cluster) = (run, new(run.Kernel, shape));
        (Watch, Metadata, Objects) = (new(Cluster), new(Cluster), new(Cluster));
        int zones = run.Random.Between(1, 3);
        for (int i = 0; i < machines; i++)
        {
            SimMachine machine = Cluster.Add($"zone{run.Random.Next(zones)}");
            machine.Skew = TimeSpan.FromSeconds(run.Random.Between(-3600, 3600));
            machine.Work = node => WorkAsync(machine, node);
        }
    }

    public SimCluster Cluster { get; }

    public FolderWatch Watch { get; }

    public MetadataClients Metadata { get; }

    public ObjectClients Objects { get; }

    /// <summary>Runs work in a machine's process. That process must outlive the work.</summary>
    public static Task OnAsync(SimMachine machine, Func<ReplicatedNode, Task> work)
    {
        TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        machine.Process.Start(async () =>
        {
            await work(machine.Node!);
            done.SetResult();
        });
        return done.Task;
    }

    /// <summary>Starts the machines that are not held, and then the clients.</summary>
    public async Task StartAsync()
    {
        Cluster.Supervise();
        Watch.Start();
        await SettleAsync();
        await OnAsync(Cluster.Leader!, node => Metadata.PrepareAsync(node.Metadata.Store));
        Objects.Watch();
        _isWorking = true;
    }

    public Task SettleAsync() => _run.UntilAsync(Cluster.IsSettled, "a cluster with all its nodes and voters", DescribeAsync);

    /// <summary>Ends the clients and the faults. Then nothing acknowledged may be lost, and every object must get exactly its copies.</summary>
    public async Task FinishAsync()
    {
        _isWorking = false;
        Cluster.Wires.Heal();
        foreach (SimMachine machine in Cluster.Machines)
        {
            machine.Process.Resume();
            (machine.Folder.Capacity, machine.Folder.SyncTimeMax) = (1L << 40, TimeSpan.FromMilliseconds(4));
        }
        await _run.UntilAsync(() => _busy == 0, "the end of all calls");
        string? problem = "";
        for (TimeSpan until = _run.Kernel.Now + TimeSpan.FromMinutes(1); problem is not null; await _run.Kernel.DelayAsync(TimeSpan.FromSeconds(1)))
        {
            await SettleAsync();
            problem = _run.Kernel.Now < until ? "the audit was interrupted" : throw new InvariantException($"No progress in a healthy world: {problem}.");
            await OnAsync(Cluster.Leader!, async node =>
            {
                try
                {
                    await Metadata.AuditAsync(node.Metadata.Store);
                    problem = await Objects.AuditAsync(node.Objects);
                }
                catch (IOException e)
                {
                    problem = e.Message;
                }
            });
        }
        Watch.Check();
    }

    public void Dispose() => Cluster.Dispose();

    private async Task<string> DescribeAsync()
    {
        string text = "";
        foreach (SimMachine machine in Cluster.Machines.Where(m => m is { IsUp: true, Failure: null, Node.Inside.Replica: not null }))
        {
            await OnAsync(machine, async node =>
            {
                GroupStatus raft = await node.Inside.Replica!.GetStatusAsync();
                IEnumerable<string> roster = (node.Inside.Book.Roster?.Nodes ?? []).Select(n => $"{n.Id} {n.State}{(n.IsSeated ? " seated" : "")}");
                text += $"\n    {machine.Name} is node {node.Inside.Book.Id}, {raft.Role} in term {raft.Term}. It has applied {raft.AppliedIndex} of "
                    + $"{raft.LastIndex}. Voters: {string.Join(' ', raft.Voters)}{(raft.IsJoint ? ", joint" : "")}. "
                    + $"Learners: {string.Join(' ', raft.Learners)}. Roster: {string.Join(", ", roster)}";
            });
        }
        return text;
    }

    private Task WorkAsync(SimMachine machine, ReplicatedNode node)
    {
        machine.Process.Start(() => RepeatAsync(machine, 400, () => Metadata.StepAsync(machine, node.Metadata.Store)));
        return RepeatAsync(machine, 2000, () => Objects.StepAsync(machine, node));
    }

    private async Task RepeatAsync(SimMachine machine, int pauseMilliseconds, Func<Task> step)
    {
        while (!machine.IsHeld)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(machine.Process.Random.Between(1, pauseMilliseconds)), machine.Process.Clock);
            if (_isWorking && !machine.IsHeld)
            {
                Action ended = () => _busy--;
                _busy++;
                machine.Endings.Add(ended);
                await step();
                machine.Endings.Remove(ended);
                ended();
            }
        }
    }
}
