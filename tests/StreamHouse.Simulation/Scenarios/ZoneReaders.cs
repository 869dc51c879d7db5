using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;

namespace StreamHouse.Simulation.Scenarios;

/// <summary>
/// Consumers read from any process, as those of other zones do, while partitions change hands and processes die. What they see never goes back, and no
/// process refuses them because it does not lead the partition.
/// </summary>
internal sealed class ZoneReaders : Scenario
{
    private const int Partitions = 3;

    public override string Name => "zone readers";

    public override bool AuditsLeftovers => true;

    public override async Task RunAsync(SimRun run)
    {
        await SharedCluster.StartAsync(run, nodes: 3);
        TopicDescription topic = await run.World.Nodes[0].Broker!.TopicAdmin.CreateAsync(
            "topic", Partitions, Durability.Object, EngineOptions.Topic, CancellationToken.None);
        run.Model.Topics.Add(new TopicModel(topic));
        for (int p = 0; p < Partitions; p++)
        {
            TopicPartition partition = new(topic.Id, p);
            run.Add(new ProducerActor(run.World, run.Model, $"{p}.p", partition, new ProducerPlan()));
            run.Add(new ReaderActor(run.World, run.Model, $"{p}.a", partition, asFollower: true));
            run.Add(new ReaderActor(run.World, run.Model, $"{p}.b", partition, asFollower: true));
        }
        TimeSpan length = TimeSpan.FromSeconds(run.Random.Between(60, 300));
        if (run.Random.Chance(0.5))
        {
            run.Add(new MoverActor(run.World, "mover", topic));
            await run.WorkAsync([], length);
        }
        else
        {
            run.Add(new FencerActor(run.World, "fencer"));
            await run.WorkAsync(FaultPlan.Draw(run.Random.Fork(), 3, length), length);
        }
        await SharedCluster.FinishAsync(run);
    }
}
