using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;

namespace StreamHouse.Simulation.Scenarios;

/// <summary>
/// API servers store batches themselves, and the leaders commit references to them, under all faults. In the first partition, forwarded batches mix
/// with referenced ones. Some runs have retention, and some wait for the collector.
/// </summary>
internal sealed class References : Scenario
{
    private const int Partitions = 2;

    public override string Name => "references";

    public override bool AuditsLeftovers => true;

    public override async Task RunAsync(SimRun run)
    {
        await SharedCluster.StartAsync(run, nodes: 2, others: 2, byReference: true);
        int referenced = 0;
        run.World.Database.Committed += transaction => referenced += transaction.Argument is ObjectCommit { IsShared: true } ? 1 : 0;
        TopicDescription topic = await run.World.Nodes[0].Broker!.TopicAdmin.CreateAsync(
            "topic", Partitions, Durability.Object, EngineOptions.Topic, CancellationToken.None);
        run.Model.Topics.Add(new TopicModel(topic));
        for (int p = 0; p < Partitions; p++)
        {
            AddClients(run, new TopicPartition(topic.Id, p));
        }
        run.Add(new FencerActor(run.World, "fencer"));
        if (run.Random.Chance(0.3))
        {
            run.Add(new OperatorActor(run, "operator", alone: false));
        }
        TimeSpan length = TimeSpan.FromSeconds(run.Random.Between(20, 90));
        await run.WorkAsync(FaultPlan.Draw(run.Random.Fork(), run.World.Nodes.Count, length), length);
        await run.HealAsync();
        await run.UntilAsync(() => referenced > 0, "an append by reference");
        await SharedCluster.FinishClientsAsync(run);
        if (run.Random.Chance(0.3))
        {
            await BucketAudit.WaitAsync(run);
        }
        await SharedCluster.CheckLogsAsync(run);
    }

    private static void AddClients(SimRun run, TopicPartition partition)
    {
        int p = partition.Partition;
        ProducerPlan busy = new() { Spread = TimeSpan.FromMilliseconds(40), Timeout = TimeSpan.FromSeconds(run.Random.Between(2, 30)) };
        run.Add(new ProducerActor(run.World, run.Model, $"{p}.p", partition, new ProducerPlan()));
        run.Add(new ProducerActor(run.World, run.Model, $"{p}.busy", partition, busy));
        run.Add(new ProducerActor(run.World, run.Model, $"{p}.plain", partition, new ProducerPlan { Idempotent = false }));
        if (p == 0)
        {
            ProducerPlan mixed = new() { Idempotent = false, Acks = Acks.Leader, MixesAcks = true, Spread = TimeSpan.FromMilliseconds(20) };
            run.Add(new ProducerActor(run.World, run.Model, $"{p}.mixed", partition, mixed));
        }
        run.Add(new ReaderActor(run.World, run.Model, $"{p}.r", partition));
        run.Add(new EndActor(run.World, run.Model, $"{p}.e", partition, ReadConsistency.Strong));
    }
}
