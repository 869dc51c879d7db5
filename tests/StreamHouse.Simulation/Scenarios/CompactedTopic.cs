using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Compaction;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.World.Nodes;

namespace StreamHouse.Simulation.Scenarios;

/// <summary>
/// One compacted partition with idempotent and transactional writers, under all faults: in a unified server, or in a fleet with or without an API
/// server. In most runs the key map is too small, so the keys are spilled. The smallest map is too small for a bin too.
/// </summary>
internal sealed class CompactedTopic : Scenario
{
    private static readonly TimeSpan DeleteRetention = TimeSpan.FromSeconds(20);

    public override string Name => "compaction";

    public override bool AuditsLeftovers => true;

    public override async Task RunAsync(SimRun run)
    {
        bool isFleet = run.Random.Chance(0.6);
        await StartAsync(run, isFleet);
        TopicConfig config = EngineOptions.Topic.With("cleanup.policy", "compact").With("max.compaction.lag.ms", "60000")
            .With("delete.retention.ms", $"{DeleteRetention.TotalMilliseconds}")
            .With("min.cleanable.dirty.ratio", run.Random.Chance(0.5) ? "0.1" : "0.5");
        Durability durability = isFleet || run.Random.Chance(0.3) ? Durability.Object : Durability.Local;
        TopicPartition partition = new((await run.World.Nodes[0].Broker!.TopicAdmin.CreateAsync("topic", 1, durability, config, default)).Id, 0);

        // The store's clock counts whole milliseconds.
        CompactionModel model = new(DeleteRetention - TimeSpan.FromMilliseconds(2));
        run.World.Database.Committed = new CompactionWatch(run.World, partition, model).See;
        KeyedWriterActor[] writers =
            [.. Enumerable.Range(0, 2).Select(i => new KeyedWriterActor(run.World, model, $"writer{i}", partition, 1_000_000 + i))];
        Array.ForEach(writers, run.Add);
        run.Add(new KeyedWriterActor(run.World, model, "transactor", partition, producerId: null));
        run.Add(new KeyedReaderActor(run.World, model, "reader", partition));
        if (isFleet)
        {
            run.Add(new FencerActor(run.World, "fencer"));
        }
        TimeSpan length = TimeSpan.FromSeconds(run.Random.Between(20, 90));
        await run.WorkAsync(FaultPlan.Draw(run.Random.Fork(), run.World.Nodes.Count, length), length);
        await run.HealAsync();
        await run.FinishAsync(TimeSpan.FromMinutes(5));

        // A process whose clock has jumped would not compact for an hour.
        await RestartAsync(run, partition);
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(40));
        await UntilCompactedAsync(run, model);
        model.CheckAll();
        await CheckLogAsync(await RestartAsync(run, partition), partition, model, writers);
        await FinalAudit.CheckManifestAsync(run.World, (await run.World.Database.Store.ReadLeasesAsync([partition], default))[0]);
        if (run.Random.Chance(0.3))
        {
            await BucketAudit.WaitAsync(run);
        }
    }

    private static async Task StartAsync(SimRun run, bool isFleet)
    {
        CompactionOptions compaction = new()
        {
            Interval = TimeSpan.FromSeconds(run.Random.Chance(0.7) ? 1 : 12), DirtyBytesMin = 2000, DirtyWaitMax = TimeSpan.FromSeconds(10),
            KeyMapBytesMax = run.Random.Pick<int>([1 << 10, 1 << 10, 3 << 9, 1 << 20]), BytesPerSecondMax = 64 << 10,
        };
        bool byReference = run.Random.Chance(0.7);
        int nodes = isFleet ? run.Random.Between(2, 3) : 1;
        for (int i = 0; i < nodes; i++)
        {
            int capacity = i < 2 ? 1 : 0;
            run.World.AddNode(
                EngineOptions.Small with { Compaction = compaction, Merging = EngineOptions.Small.Merging with { MemoryBytesMax = 128 << 10 } },
                isFleet ? name => new ClusterMembership { AgentId = name, Capacity = capacity, AppendsByReference = byReference } : null).Start();
        }
        run.Supervise();
        await run.UntilAsync(() => run.World.Nodes.All(n => n.Broker is not null), "the first start");
    }

    // Returns the new leader.
    private static async Task<SimNode> RestartAsync(SimRun run, TopicPartition partition)
    {
        foreach (SimNode node in run.World.Nodes)
        {
            node.Kill();
        }
        await run.UntilAsync(() => run.World.Nodes.All(n => n.Broker is not null), "a start");
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(30));
        return await SharedCluster.HolderAsync(run, partition);
    }

    private static async Task UntilCompactedAsync(SimRun run, CompactionModel model)
    {
        TimeSpan until = run.Kernel.Now + TimeSpan.FromMinutes(5);
        while (model.HasOpenTransaction || !model.Left.SequenceEqual(model.Needed))
        {
            if (run.Kernel.Now > until)
            {
                throw new InvariantException($"No progress: {model.Left.Except(model.Needed).FirstOrDefault()} is still in the log.");
            }
            await run.Kernel.DelayAsync(TimeSpan.FromSeconds(5));
        }
    }

    private static async Task CheckLogAsync(SimNode leader, TopicPartition partition, CompactionModel model, KeyedWriterActor[] writers)
    {
        List<KeyedRecord> log = [];
        for (long offset = 0; offset < model.End;)
        {
            Fetched fetched = await Requests.FetchAsync(leader.Broker!, partition, offset, 1 << 20, TimeSpan.Zero);
            if (fetched.Batches.Length == 0)
            {
                throw new InvariantException($"A read of offset {offset} returned nothing: {fetched.Message}");
            }
            (List<KeyedRecord> records, offset) = KeyedRecord.Read(fetched.Batches);
            log.AddRange(records);
        }
        if (!log.SequenceEqual(model.Needed))
        {
            throw new InvariantException($"The log has {log.Count} records in the end, instead of {model.Needed.Count()}.");
        }
        foreach ((byte[] batch, long offset) in writers.Select(w => w.Last!.Value))
        {
            AppendResult again = await Requests.AppendAsync(leader.Broker!, partition, batch, Acks.All);
            if (again.Error != BrokerErrorCode.None || again.BaseOffset != offset)
            {
                throw new InvariantException($"The retry of the batch at offset {offset} got {again.Error} and offset {again.BaseOffset}.");
            }
        }
    }
}
