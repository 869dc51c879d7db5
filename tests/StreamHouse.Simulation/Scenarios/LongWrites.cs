using StreamHouse.Broker;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.World.Nodes;

namespace StreamHouse.Simulation.Scenarios;

/// <summary>Busy producers of a unified server with objects in a folder. Their batches bypass the node log and return to it.</summary>
internal sealed class LongWrites : Scenario
{
    public override string Name => "long writes";

    public override bool AuditsLeftovers => true;

    public override async Task RunAsync(SimRun run)
    {
        run.World.Bucket.IsLocal = true;
        BrokerOptions small = EngineOptions.Small;
        SimNode node = await SingleNode.StartAsync(run, small with
        {
            NodeLog = small.NodeLog with { BypassBytes = run.Random.Between(1000, 12_000), FilesMax = run.Random.Between(3, 8) },
            LocalUploads = small.LocalUploads with { FlushBytes = 4096 },
        });
        TopicDescription topic = await node.Broker!.TopicAdmin.CreateAsync("long", 2, Durability.Local, EngineOptions.Topic, CancellationToken.None);
        run.Model.Topics.Add(new TopicModel(topic));
        ProducerPlan busy = new() { PaddingMax = 800, Pause = (TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(600)) };
        for (int p = 0; p < topic.Partitions; p++)
        {
            TopicPartition partition = new(topic.Id, p);
            ProducerPlan plain = busy with { Idempotent = false, Acks = run.Random.Chance(0.7) ? Acks.All : Acks.Leader };
            run.Add(new ProducerActor(run.World, run.Model, $"{p}.p", partition, busy));
            run.Add(new ProducerActor(run.World, run.Model, $"{p}.plain", partition, plain));
            run.Add(new ReaderActor(run.World, run.Model, $"{p}.r", partition, ReadConsistency.Strong));
        }
        if (run.Random.Chance(0.4))
        {
            run.Add(new OperatorActor(run, "operator", alone: true));
        }
        for (int crashes = 0; crashes < 3; crashes++)
        {
            await run.Kernel.DelayAsync(run.Random.Duration(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(2)));
            node.LosePower();
            await run.UntilAsync(() => node.Broker is not null, "the start after a power failure");
        }
        await SingleNode.WorkAndAuditAsync(run, node, TimeSpan.FromSeconds(run.Random.Between(10, 30)));
    }
}
