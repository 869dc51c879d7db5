using StreamHouse.Broker;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Compaction;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.Scenarios;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Nodes;

namespace StreamHouse.Simulation.Cold;

/// <summary>
/// Consumers reread an ordinary or a compacted topic through cold servers. One of these loses the bucket, and its readers must go on elsewhere. Then
/// all faults happen.
/// </summary>
internal sealed class ColdFleet : Scenario
{
    public const string Title = "cold servers";

    private const int Agents = 2;

    private static readonly TimeSpan DeleteRetention = TimeSpan.FromSeconds(20);

    /// <summary>The time in which a server must step aside, and some more for its readers.</summary>
    private static readonly TimeSpan LeaveMax = TimeSpan.FromSeconds(20);

    private static readonly BrokerOptions Options = EngineOptions.Small with
    {
        Fetch = new() { ColdAfter = TimeSpan.FromSeconds(3) },
        Tail = EngineOptions.Small.Tail with { RetainedBytesMax = 0 },
        Compaction = new CompactionOptions { Interval = TimeSpan.FromSeconds(4), DirtyBytesMin = 2000, DirtyWaitMax = TimeSpan.FromSeconds(10) },
    };

    public override string Name => Title;

    public override bool AuditsLeftovers => true;

    public override async Task RunAsync(SimRun run)
    {
        SimNode[] entrances = await StartAsync(run, apiServers: run.Random.Between(0, 1), coldServers: run.Random.Between(1, 2));
        CompactionModel? compacted = run.Random.Chance(0.4) ? await AddCompactedTopicAsync(run) : null;
        await (compacted is null ? AddTopicAsync(run) : Task.CompletedTask);
        foreach (Actor actor in run.Actors)
        {
            actor.Link.Route = random => random.Pick(entrances);
        }
        RedirectedReader[] readers = [.. run.Actors.OfType<RedirectedReader>()];
        TimeSpan length = TimeSpan.FromSeconds(run.Random.Between(30, 120));

        // The faults begin after the loss of the bucket, whose checks need a healthy world.
        TimeSpan quiet = TimeSpan.FromMinutes(2);
        Task working = run.WorkAsync(
            [.. FaultPlan.Draw(run.Random.Fork(), run.World.Nodes.Count, length).Select(f => f with { At = f.At + quiet })], quiet + length);
        await LoseBucketAsync(run, readers, before: run.Kernel.Now + quiet);
        await working;
        await run.HealAsync();
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(30));
        int[] reads = [.. readers.Select(r => r.Reads)];
        await run.UntilAsync(() => readers.Zip(reads).All(r => r.First.Reads > r.Second), "a read of each consumer");
        await run.UntilAsync(() => readers.Any(r => r.ColdReads > 0), "a read from a cold server");
        await run.FinishAsync(TimeSpan.FromMinutes(5));
        compacted?.CheckAll();
        await (compacted is null ? SharedCluster.CheckLogsAsync(run) : Task.CompletedTask);
    }

    // Returns the servers whose addresses the clients know.
    private static async Task<SimNode[]> StartAsync(SimRun run, int apiServers, int coldServers)
    {
        run.Watch();
        for (int i = 0; i < Agents + apiServers + coldServers; i++)
        {
            (int capacity, bool isCold) = (i < Agents ? 1 : 0, i >= Agents + apiServers);
            SimNode node = run.World.AddNode(Options, name => new ClusterMembership { AgentId = name, Capacity = capacity, IsCold = isCold });
            if (isCold)
            {
                Dictionary<(string, long), byte[]> blocks = [];
                node.AddPorts = ports => ports with { CacheReads = store => new SimDiskCache(store, blocks) };
                node.Endpoints[RedirectedReader.Endpoint] = node.Name;
            }
            node.Start();
        }
        run.Supervise();
        await run.UntilAsync(() => run.World.Nodes.All(n => n.Broker is not null), "the first start");
        return [.. apiServers > 0 ? run.World.Nodes.Skip(Agents).Take(apiServers) : run.World.Nodes.Take(Agents)];
    }

    private static async Task AddTopicAsync(SimRun run)
    {
        TopicDescription topic = await run.World.Nodes[0].Broker!.TopicAdmin.CreateAsync("topic", 2, Durability.Object, EngineOptions.Topic, default);
        run.Model.Topics.Add(new TopicModel(topic));
        for (int p = 0; p < topic.Partitions; p++)
        {
            TopicPartition partition = new(topic.Id, p);
            run.Add(new ProducerActor(run.World, run.Model, $"{p}.p", partition, new ProducerPlan()));
            run.Add(new Rereader(run.World, run.Model[partition], $"{p}.r"));
        }
    }

    private static async Task<CompactionModel> AddCompactedTopicAsync(SimRun run)
    {
        TopicConfig config = EngineOptions.Topic.With("cleanup.policy", "compact").With("min.cleanable.dirty.ratio", "0.1")
            .With("delete.retention.ms", $"{DeleteRetention.TotalMilliseconds}");
        CompactionModel model = new(DeleteRetention - TimeSpan.FromMilliseconds(2));
        (run.World.Database.Committed, run.World.Bucket.Deleted) = (static _ => { }, static (_, _) => { });
        TopicDescription topic = await run.World.Nodes[0].Broker!.TopicAdmin.CreateAsync("topic", 1, Durability.Object, config, default);
        TopicPartition partition = new(topic.Id, 0);
        CompactionWatch watch = new(run.World, partition, model);
        CompactedRereader reader = new(run.World, model, "reader", partition, DeleteRetention);
        run.World.Database.Committed = transaction =>
        {
            watch.See(transaction);
            if (transaction.Argument is CompactionCommit)
            {
                reader.NoteRemovals();
            }
        };
        run.Add(new KeyedWriterActor(run.World, model, "writer", partition, producerId: 1_000_000));
        run.Add(reader);
        return model;
    }

    private static async Task LoseBucketAsync(SimRun run, RedirectedReader[] readers, TimeSpan before)
    {
        TimeSpan window = TimeSpan.FromSeconds(20);
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(run.Random.Between(10, 40)));
        await run.UntilAsync(() => readers.Any(r => r.ColdServer is not null) || run.Kernel.Now + LeaveMax + window > before, "a redirect");
        if (readers.FirstOrDefault(r => r.ColdServer is not null) is not { ColdServer: { } server } reader
            || run.Kernel.Now + LeaveMax + window > before)
        {
            return;
        }
        BrokenLink how = (BrokenLink)run.Random.Between(0, (int)BrokenLink.ReadsHang);
        run.Kernel.Trace.Add("fault", $"{server.Name} has lost its bucket ({how})");
        run.World.Bucket.Links[server.Process.Name] = how;
        await run.Kernel.DelayAsync(LeaveMax);
        int reads = reader.Reads;
        await run.Kernel.DelayAsync(window);
        if (reader.Reads == reads || reader.ColdServer == server)
        {
            throw new InvariantException($"No progress: {server.Name} has lost its bucket ({how}), and {reader.Name} has not gone on elsewhere.");
        }
        run.World.Bucket.Links.Clear();
    }
}
