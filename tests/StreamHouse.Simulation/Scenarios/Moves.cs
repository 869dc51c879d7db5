using StreamHouse.Client;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Simulation.Scenarios;

/// <summary>
/// Three processes without any fault. An operator drains them, moves partitions, and stops and starts processes. No producer may notice more than that
/// another process leads the partition. In the end, the partitions are spread evenly and stay where they are.
/// </summary>
internal sealed class Moves : Scenario
{
    private static readonly TimeSpan Settled = TimeSpan.FromSeconds(15);

    public override string Name => "moves";

    public override bool AuditsLeftovers => true;

    public override async Task RunAsync(SimRun run)
    {
        await SharedCluster.StartAsync(run, nodes: 3);
        TopicDescription topic = await run.World.Nodes[0].Broker!.TopicAdmin.CreateAsync(
            "topic", 6, Durability.Object, run.Topic, CancellationToken.None);
        run.Model.Topics.Add(new TopicModel(topic));

        // Until then, other processes may not know the topic.
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(3));
        for (int i = 0; i < topic.Partitions; i++)
        {
            ProducerPlan plan = new() { IsSheltered = true, Pause = (TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(300)) };
            run.Add(new ProducerActor(run.World, run.Model, $"p{i}", new TopicPartition(topic.Id, i), plan));
        }
        run.Add(new MoverActor(run.World, "mover", topic));
        await run.WorkAsync([], TimeSpan.FromSeconds(run.Random.Between(60, 200)));
        await run.FinishAsync(TimeSpan.FromMinutes(2));

        await run.Kernel.DelayAsync(Settled);
        List<long> epochs = await EpochsAsync(run);
        IReadOnlyList<PartitionMove> due = await run.World.Nodes[0].Broker!.Cluster.Admin.RebalanceAsync(dryRun: true, CancellationToken.None);
        if (due.Count > 0)
        {
            throw new InvariantException($"{due.Count} partitions are not where they belong, although nothing has changed for {Settled}: {due[0]}.");
        }
        await run.Kernel.DelayAsync(Settled);
        if (!epochs.SequenceEqual(await EpochsAsync(run)))
        {
            throw new InvariantException("Partitions move although nothing has changed.");
        }
        await SharedCluster.FinishAsync(run);
    }

    /// <summary>The epochs of all leases. An unchanged epoch shows that the partition has not moved.</summary>
    public static async Task<List<long>> EpochsAsync(SimRun run) =>
        [.. (await run.World.Database.Store.ListLeasesAsync(CancellationToken.None)).OrderBy(l => l.GroupId).Select(l => l.Epoch)];
}
