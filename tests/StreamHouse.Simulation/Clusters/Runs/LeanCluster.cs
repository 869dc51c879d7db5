using StreamHouse.Broker;
using StreamHouse.Broker.Cluster;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Replication.Calls;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Clusters.Runs;

/// <summary>A healthy cluster wastes neither bytes nor time: not on copies, not on many new topics, and not on the loss of its leader.</summary>
internal sealed class LeanCluster : Scenario
{
    public override string Name => "lean cluster";

    public override async Task RunAsync(SimRun run)
    {
        using SimCluster cluster = new(run.Kernel, new(3, 3));
        await RaftEngines.StartAsync(run, cluster, 3);
        await CopyAsync(run, cluster);
        await CreateTogetherAsync(run, cluster);
        await FailOverAsync(run, cluster);
    }

    private static async Task CopyAsync(SimRun run, SimCluster cluster)
    {
        List<(string Name, int Bytes)> calls = [];
        await SharedCluster.AddTopicAsync(run, "replicated", Durability.Quorum);
        cluster.Wires.Calling = (name, bytes) => calls.Add((name, bytes));
        await run.WorkAsync([], TimeSpan.FromSeconds(3));
        await run.FinishAsync(TimeSpan.FromMinutes(5));
        await run.UntilAsync(() => cluster.Machines.All(m => m.ReplicaHost!.Pool.SlabsInUse <= 3), "the return of all full slabs");
        (int built, int whole) = (calls.Count(c => c.Name == CallNames.BuildCopy), calls.Count(c => c.Name == CallNames.StoreCopy));
        Require(built > 2 * whole, $"The nodes have sent {built} recipes, and {whole} whole objects.");
    }

    private static async Task CreateTogetherAsync(SimRun run, SimCluster cluster)
    {
        string[] names = ["a.b", "a_b", "replicated", .. Enumerable.Range(0, 59).Select(i => $"t{i}")];
        LocalBroker broker = cluster.Machines[1].Engine!.Broker!;
        TimeSpan began = run.Kernel.Now;
        IReadOnlyList<Task<CreatedTopic>> created =
            broker.TopicAdmin.CreateAll([.. names.Select(name => new WantedTopic(name, 1, null, EngineOptions.Topic, default))], false, default);
        await created[^1];
        Require(run.Kernel.Now - began < TimeSpan.FromSeconds(1), $"The topics have taken {run.Kernel.Now - began}.");
        await run.UntilAsync(() => created.All(task => task.IsCompleted), "all results");
        BrokerErrorCode[] errors = [.. created.Select(task => (task.Exception?.InnerException as BrokerException)?.Code ?? BrokerErrorCode.None)];
        Require(errors is [BrokerErrorCode.None, BrokerErrorCode.InvalidTopic, BrokerErrorCode.TopicAlreadyExists, ..], "A name has passed twice.");
        int[] leads = [.. ((ClusterView)broker.Cluster.View!).Leases.Where(row => row.Replicas is not null).CountBy(row => row.Holder!.Value).Select(c => c.Value)];
        Require(leads.Length == 3 && leads.Max() - leads.Min() <= 1, $"The nodes lead {string.Join(", ", leads)} partitions.");
    }

    // With instant disks and a fast network, only a timer could take long.
    private static async Task FailOverAsync(SimRun run, SimCluster cluster)
    {
        cluster.Wires.DelayMax = TimeSpan.FromMilliseconds(0.2);
        cluster.Machines.ToList().ForEach(m => m.Folder.SyncTimeMax = TimeSpan.FromMilliseconds(0.3));
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(2));
        SimMachine leader = cluster.Leader!;
        LocalBroker[] others = [.. cluster.Machines.Where(m => m != leader).Select(m => m.Engine!.Broker!)];
        leader.IsHeld = true;
        leader.Kill();
        while (cluster.Leader is null)
        {
            await run.Kernel.DelayAsync(TimeSpan.FromMilliseconds(1));
        }
        await run.Kernel.DelayAsync(TimeSpan.FromMilliseconds(15));
        int closed = others[0].Topics.List().Sum(topic => topic.Partitions) - others.Sum(broker => broker.Cluster.Replicas!.DescribeLed().Count);
        Require(closed == 0, $"{closed} partitions have no leader 15 ms after the metadata has one.");
    }
}
