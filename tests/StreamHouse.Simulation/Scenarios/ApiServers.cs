using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;

namespace StreamHouse.Simulation.Scenarios;

/// <summary>
/// Clients reach only processes that lead no partitions. These send appends to the leaders, and read objects themselves, while leases change hands and
/// processes die.
/// </summary>
internal sealed class ApiServers : Scenario
{
    private const int Partitions = 3;

    public override string Name => "api servers";

    public override bool AuditsLeftovers => true;

    public override async Task RunAsync(SimRun run)
    {
        await StartAsync(run, Partitions);
        TimeSpan length = TimeSpan.FromSeconds(run.Random.Between(60, 300));
        await run.WorkAsync(FaultPlan.Draw(run.Random.Fork(), run.World.Nodes.Count, length), length);
        await SharedCluster.FinishAsync(run);
    }

    /// <summary>Starts two agents and two API servers, and adds the clients of one topic.</summary>
    public static async Task StartAsync(SimRun run, int partitions)
    {
        await SharedCluster.StartAsync(run, nodes: 2, others: 2);
        TopicDescription topic = await run.World.Nodes[0].Broker!.TopicAdmin.CreateAsync(
            "topic", partitions, Durability.Object, EngineOptions.Topic, CancellationToken.None);
        run.Model.Topics.Add(new TopicModel(topic));
        for (int p = 0; p < partitions; p++)
        {
            TopicPartition partition = new(topic.Id, p);
            run.Add(new ProducerActor(run.World, run.Model, $"{p}.p", partition, new ProducerPlan()));
            run.Add(new ProducerActor(run.World, run.Model, $"{p}.plain", partition, new ProducerPlan { Idempotent = false }));
            ProducerPlan weak = new() { Idempotent = false, Acks = run.Random.Chance(0.6) ? Acks.Leader : Acks.None };
            run.Add(new ProducerActor(run.World, run.Model, $"{p}.weak", partition, weak));
            run.Add(new ReaderActor(run.World, run.Model, $"{p}.r", partition));
            run.Add(new EndActor(run.World, run.Model, $"{p}.e", partition, ReadConsistency.Strong));
        }
        run.AddGroup("group");
        run.Add(new FencerActor(run.World, "fencer"));
    }
}
