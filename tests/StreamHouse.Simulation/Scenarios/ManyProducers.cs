using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;

namespace StreamHouse.Simulation.Scenarios;

/// <summary>
/// Two processes with partitions that have many producers, each of which rarely sends something. Most slices then store only changes of the producer
/// state, while retention removes old slices, and leases change hands.
/// </summary>
internal sealed class ManyProducers : Scenario
{
    private const int Producers = 16;

    public override string Name => "many producers";

    public override bool AuditsLeftovers => true;

    public override async Task RunAsync(SimRun run)
    {
        await SharedCluster.StartAsync(run, nodes: 2);
        TopicDescription topic = await run.World.Nodes[0].Broker!.TopicAdmin.CreateAsync(
            "topic", 1, Durability.Object, EngineOptions.Topic.With("retention.bytes", "2000"), CancellationToken.None);
        run.Model.Topics.Add(new TopicModel(topic));
        TopicPartition partition = new(topic.Id, 0);
        run.Model[partition].MayExpire = true;
        for (int i = 0; i < Producers; i++)
        {
            ProducerPlan rare = new() { InFlightMax = 2, Pause = (TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(90)) };
            run.Add(new ProducerActor(run.World, run.Model, $"rare{i}", partition, rare));
        }
        run.Add(new FencerActor(run.World, "fencer"));
        TimeSpan length = TimeSpan.FromSeconds(run.Random.Between(60, 400));
        await run.WorkAsync(FaultPlan.Draw(run.Random.Fork(), 2, length), length);
        await SharedCluster.FinishAsync(run);
    }
}
