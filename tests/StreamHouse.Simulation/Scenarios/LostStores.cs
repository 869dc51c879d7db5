using StreamHouse.Broker;
using StreamHouse.Broker.Metadata;
using StreamHouse.Client;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Nodes;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Simulation.Scenarios;

/// <summary>
/// One process at a time loses the bucket or the metadata. It must step aside in time, say why, and return with its store. Then all processes lose a
/// store, and none may step aside.
/// </summary>
internal sealed class LostStores : Scenario
{
    private const int Partitions = 4;
    private const int Losses = 3;

    private static readonly TimeSpan StepAsideMax = TimeSpan.FromSeconds(15);

    /// <summary>Longer than a request waits on a dead connection, and than a process needs to judge the others again.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(35);

    public override string Name => "lost stores";

    public override bool AuditsLeftovers => true;

    public override async Task RunAsync(SimRun run)
    {
        await SharedCluster.StartAsync(run, nodes: 2, others: 2);
        TopicDescription topic = await run.World.Nodes[0].Broker!.TopicAdmin.CreateAsync(
            "topic", Partitions, Durability.Object, EngineOptions.Topic, CancellationToken.None);
        run.Model.Topics.Add(new TopicModel(topic));
        for (int p = 0; p < Partitions; p++)
        {
            TopicPartition partition = new(topic.Id, p);
            run.Add(new ProducerActor(run.World, run.Model, $"{p}.p", partition, new ProducerPlan()));
            run.Add(new ReaderActor(run.World, run.Model, $"{p}.r", partition));
        }
        await run.WorkAsync([], TimeSpan.FromSeconds(12));
        for (int i = 0; i < Losses; i++)
        {
            await LoseAloneAsync(run, run.Random.Pick(run.World.Nodes));
        }
        await LoseTogetherAsync(run);
        await SharedCluster.FinishClientsAsync(run);
        await SharedCluster.CheckLogsAsync(run);
    }

    // An API server does not write, and the metadata has no link of its own for reads.
    private static (Dictionary<string, BrokenLink> Links, BrokenLink How, string Check) Draw(SimRun run, bool writes) => run.Random.Chance(0.6)
        ? (run.World.Bucket.Links, (BrokenLink)run.Random.Between(0, (int)(writes ? BrokenLink.WritesHang : BrokenLink.ReadsHang)), "objectStore")
        : (run.World.Database.Links, (BrokenLink)run.Random.Between(0, (int)BrokenLink.LosesResponses), "metadata");

    private static async Task LoseAloneAsync(SimRun run, SimNode node)
    {
        (Dictionary<string, BrokenLink> links, BrokenLink how, string check) = Draw(run, node.Leads);
        string fault = $"{node.Name} has lost its {check} ({how})";
        run.Kernel.Trace.Add("fault", $"{fault}");
        links[node.Process.Name] = how;

        // A process that can still read learns of the fault from its next upload.
        if (how == BrokenLink.WritesHang)
        {
            await run.UntilAsync(() => node.Broker!.Server.Status.TailBytes > 0, "an upload");
        }
        await run.Kernel.DelayAsync(StepAsideMax);
        Require(node.Broker!.Cluster.HasSteppedAside, $"{fault}, and has not stepped aside within {StepAsideMax}.");
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(2));
        foreach (SimNode asked in run.World.Nodes)
        {
            ClusterReport report = await InAsync(asked, b => b.Cluster.Admin.DescribeAsync(CancellationToken.None));
            Require(
                report.Leaderless.Count == 0 && report.Agents.SingleOrDefault(a => a.Node.AgentId == node.Name) is
                { State: not AgentState.Running, Partitions: [], GroupShards: 0, Reason: not null, Fault: not null },
                $"{fault}, but {asked.Name} does not report that others do its work, and why.");
        }
        HealthReport health = await CheckHealthAsync(node);
        Require(
            !health.WantsClients && health.Checks.Single(c => c.Name == check).Error?.Contains("stepped aside", StringComparison.Ordinal) == true,
            $"{fault}, but its health does not say so.");
        Require(run.World.Nodes.All(n => n == node || !n.Broker!.Cluster.HasSteppedAside), $"{fault}, and another process has stepped aside.");

        links.Clear();
        await run.Kernel.DelayAsync(Pause);
        Require(
            !node.Broker!.Cluster.HasSteppedAside && (await CheckHealthAsync(node)).State == HealthState.Ready
            && (await LeasesAsync(run)).Any(l => l.Holder == node.Broker.Server.Incarnation) == node.Leads,
            $"{fault}, and has not returned with it.");
    }

    private static async Task LoseTogetherAsync(SimRun run)
    {
        (Dictionary<string, BrokenLink> links, BrokenLink how, string check) = Draw(run, writes: true);
        string fault = $"All processes have lost their {check} ({how})";
        run.Kernel.Trace.Add("fault", $"{fault}");
        List<long> epochs = await Moves.EpochsAsync(run);
        foreach (SimNode node in run.World.Nodes)
        {
            links[node.Process.Name] = how;
        }
        TimeSpan end = run.Kernel.Now + run.Random.Duration(TimeSpan.FromSeconds(8), TimeSpan.FromSeconds(45));
        while (run.Kernel.Now < end + Pause)
        {
            SimNode asked = run.Random.Pick(run.World.Nodes);
            Require(links.Count == 0 || (await CheckHealthAsync(asked)).WantsClients, $"{fault}, and {asked.Name} is not ready.");
            Require(run.World.Nodes.All(n => !n.Broker!.Cluster.HasSteppedAside), $"{fault}, and one has stepped aside.");
            await run.Kernel.DelayAsync(TimeSpan.FromSeconds(1));
            if (run.Kernel.Now > end)
            {
                links.Clear();
            }
        }
        Require(epochs.SequenceEqual(await Moves.EpochsAsync(run)), $"{fault}, and partitions have moved.");
    }

    private static Task<IReadOnlyList<Lease>> LeasesAsync(SimRun run) => run.World.Database.Store.ListLeasesAsync(CancellationToken.None);

    private static Task<HealthReport> CheckHealthAsync(SimNode node) => InAsync(node, async broker =>
    {
        using CancellationTokenSource limit = new(TimeSpan.FromSeconds(2), node.Process.Clock);
        return await broker.Server.CheckHealthAsync(limit.Token);
    });

    private static Task<T> InAsync<T>(SimNode node, Func<LocalBroker, Task<T>> ask)
    {
        TaskCompletionSource<T> answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
        node.Process.Start(async () => answer.SetResult(await ask(node.Broker!)));
        return answer.Task;
    }
}
