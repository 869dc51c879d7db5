using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.World.Metadata;

namespace StreamHouse.Simulation.Scenarios;

/// <summary>
/// The metadata store is away for longer than a session lives, several times. All processes keep running, so no partition may move, and all clients continue
/// when the store is back.
/// </summary>
internal sealed class AbsentMetadata : Scenario
{
    private const int Outages = 3;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(20);

    public override string Name => "absent metadata";

    public override bool AuditsLeftovers => true;

    public override async Task RunAsync(SimRun run)
    {
        await SharedCluster.StartAsync(run, nodes: 3);
        TopicDescription topic = await run.World.Nodes[0].Broker!.TopicAdmin.CreateAsync(
            "topic", 6, Durability.Object, EngineOptions.Topic, CancellationToken.None);
        run.Model.Topics.Add(new TopicModel(topic));
        for (int i = 0; i < topic.Partitions; i++)
        {
            run.Add(new ProducerActor(run.World, run.Model, $"p{i}", new TopicPartition(topic.Id, i), new ProducerPlan()));
        }
        await run.WorkAsync([], Pause);
        List<long> epochs = await Moves.EpochsAsync(run);
        for (int i = 0; i < Outages; i++)
        {
            TimeSpan length = run.Random.Duration(TimeSpan.FromSeconds(8), TimeSpan.FromSeconds(90));
            run.World.Database.Faults = run.Random.Chance(0.3) ? new MetadataFaults { PausedUntil = run.Kernel.Now + length } : new MetadataFaults { FailsBefore = 1 };
            await run.Kernel.DelayAsync(length);
            run.World.Database.Faults = new MetadataFaults();
            await run.Kernel.DelayAsync(Pause);
            if (!epochs.SequenceEqual(await Moves.EpochsAsync(run)))
            {
                throw new InvariantException($"Partitions have moved because the metadata store was away for {length}.");
            }
        }
        await SharedCluster.FinishAsync(run);
    }
}
