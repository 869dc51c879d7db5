using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.World.Metadata;
using StreamHouse.Simulation.World.Network;
using StreamHouse.Simulation.World.Objects;

namespace StreamHouse.Simulation.Scenarios;

/// <summary>
/// Two processes that often refuse batches, because the object store fails for longer than an append may wait, or because they lose the lease.
/// Network and metadata are slow, so the batches of one flight arrive before and after such changes, and leases change hands during commits.
/// </summary>
/// <param name="client">The client of all idempotent producers. Null for a random one each.</param>
internal sealed class Refusals(ProducerClient? client = null) : Scenario
{
    private const int Outages = 8;

    public override string Name => "refusals";

    public override async Task RunAsync(SimRun run)
    {
        await SharedCluster.StartAsync(run, nodes: 2);
        TopicDescription topic = await run.World.Nodes[0].Broker!.TopicAdmin.CreateAsync(
            "topic", 2, Durability.Object, run.Topic, CancellationToken.None);
        run.Model.Topics.Add(new TopicModel(topic));
        for (int i = 0; i < 6; i++)
        {
            ProducerPlan plan = new()
            {
                Idempotent = i < 4,
                Client = client,
                Pause = (TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(500)),
                Spread = TimeSpan.FromSeconds(1),
            };
            run.Add(new ProducerActor(run.World, run.Model, $"p{i}", new TopicPartition(topic.Id, i % 2), plan));
        }
        run.Add(new FencerActor(run.World, "fencer"));
        run.World.Network.Faults = new NetworkFaults { Delay = (TimeSpan.FromMilliseconds(1), TimeSpan.FromSeconds(1)) };
        run.World.Database.Faults = new MetadataFaults { LosesReply = 0.1, Latency = (TimeSpan.FromMilliseconds(1), TimeSpan.FromSeconds(1)) };
        (List<Fault> faults, TimeSpan length) = DrawOutages(run);
        await run.WorkAsync(faults, length);
        await SharedCluster.FinishAsync(run);
    }

    private static (List<Fault> Faults, TimeSpan Length) DrawOutages(SimRun run)
    {
        List<Fault> faults = [];
        TimeSpan at = TimeSpan.FromSeconds(5);
        for (int i = 0; i < Outages; i++)
        {
            faults.Add(new Fault(at, "bucket fails", w => w.Bucket.Faults = new ObjectFaults { FailsBefore = 1 }));
            at += run.Random.Duration(TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(9));
            faults.Add(new Fault(at, "bucket works", w => w.Bucket.Faults = new ObjectFaults()));
            at += run.Random.Duration(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(8));
        }
        return (faults, at);
    }
}
