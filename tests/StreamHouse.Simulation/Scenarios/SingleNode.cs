using StreamHouse.Broker;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.World.Nodes;

namespace StreamHouse.Simulation.Scenarios;

/// <summary>A unified server with topics of both durabilities. It crashes and restarts.</summary>
internal sealed class SingleNode : Scenario
{
    public override string Name => "single";

    public override bool AuditsLeftovers => true;

    public override async Task RunAsync(SimRun run)
    {
        SimNode node = await StartAsync(run);
        int topics = run.Random.Between(1, 3);
        for (int i = 0; i < topics; i++)
        {
            await AddTopicAsync(run, node, $"topic{i}");
        }
        if (run.Random.Chance(0.6))
        {
            run.AddGroup("group");
        }
        if (run.Random.Chance(0.6))
        {
            run.Add(new OperatorActor(run, "operator", alone: true));
        }
        await WorkAndAuditAsync(run, node, TimeSpan.FromSeconds(run.Random.Between(30, 600)));
    }

    /// <summary>Lets the clients work with faults. Then audits the server, before and after a power failure.</summary>
    public static async Task WorkAndAuditAsync(SimRun run, SimNode node, TimeSpan length)
    {
        await run.WorkAsync(FaultPlan.Draw(run.Random.Fork(), 1, length), length);

        await run.HealAsync();
        await run.FinishAsync(TimeSpan.FromMinutes(5));
        // Wait until the last sequenced records are durable and visible.
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(3));
        await AuditAsync(run, node);
        await BucketAudit.WaitAsync(run);

        // Everything acknowledged must survive this: if the audit misses a record now, its acknowledgement came before it was durable.
        node.LosePower();
        await run.UntilAsync(() => node.Broker is not null, "the start after the last power failure");
        await AuditAsync(run, node);
    }

    /// <summary>Starts a unified server, and restarts it when it ends.</summary>
    public static async Task<SimNode> StartAsync(SimRun run, BrokerOptions? options = null)
    {
        SimNode node = run.World.AddNode(options ?? EngineOptions.Small);
        run.Watch(alone: true);
        node.Start();
        await run.UntilAsync(() => node.Broker is not null, "the first start");
        run.Supervise();
        return node;
    }

    private static async Task AddTopicAsync(SimRun run, SimNode node, string name)
    {
        TopicConfig config = run.Random.Chance(0.3) ? EngineOptions.Topic.With("retention.bytes", "20000") : EngineOptions.Topic;
        Durability durability = run.Random.Chance(0.7) ? Durability.Local : Durability.Object;
        TopicDescription topic = await node.Broker!.TopicAdmin.CreateAsync(name, run.Random.Between(1, 3), durability, config, CancellationToken.None);
        run.Model.Topics.Add(new TopicModel(topic));
        for (int p = 0; p < topic.Partitions; p++)
        {
            TopicPartition partition = new(topic.Id, p);
            run.Model[partition].MayExpire = config != EngineOptions.Topic;
            run.Add(new ProducerActor(run.World, run.Model, $"{name}.{p}.p", partition, new ProducerPlan()));
            if (run.Random.Chance(0.4))
            {
                run.Add(new ProducerActor(run.World, run.Model, $"{name}.{p}.plain", partition, new ProducerPlan { Idempotent = false }));
            }
            if (run.Random.Chance(0.3))
            {
                ProducerPlan weak = new() { Idempotent = false, Acks = run.Random.Chance(0.6) ? Acks.Leader : Acks.None };
                run.Add(new ProducerActor(run.World, run.Model, $"{name}.{p}.weak", partition, weak));
            }
            run.Add(new ReaderActor(
                run.World, run.Model, $"{name}.{p}.r", partition, run.Random.Chance(0.3) ? ReadConsistency.Linearizable : ReadConsistency.Strong));
            ReadConsistency consistency = run.Random.Chance(0.5) ? ReadConsistency.Linearizable : ReadConsistency.Strong;
            run.Add(new EndActor(run.World, run.Model, $"{name}.{p}.e", partition, consistency));
        }
        if (run.Random.Chance(0.35))
        {
            run.Add(new ClientProducerActor(run.World, run.Model, $"{name}.client", topic));
        }
    }

    /// <summary>Compares everything the process serves with everything that was acknowledged.</summary>
    /// <param name="run">The run.</param>
    /// <param name="node">The process.</param>
    /// <param name="isOver">Whether all clients have finished. Before that, the order of their operations cannot be checked.</param>
    public static async Task AuditAsync(SimRun run, SimNode node, bool isOver = true)
    {
        foreach (GroupModel group in run.Groups)
        {
            await FinalAudit.CheckGroupAsync(run.Model, group, node.Broker!);
        }
        await FinalAudit.CheckTopicsAsync(run.World, run.Model);
        foreach (PartitionModel model in run.Model.Partitions.Values.Where(p => !p.Deleted))
        {
            (long start, List<ulong> records) = await FinalAudit.ReadAsync(node.Broker!, model.Partition);
            FinalAudit.Check(run.Model, model, start, records, node.Broker!.Partitions.Describe(model.Partition).LeaderEpoch, isOver);
        }
        foreach (Lease lease in await run.World.Database.Store.ListLeasesAsync(CancellationToken.None))
        {
            await FinalAudit.CheckManifestAsync(run.World, lease);
        }
    }
}
