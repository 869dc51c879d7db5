using StreamHouse.Broker;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.World.Nodes;

namespace StreamHouse.Simulation.Scenarios;

/// <summary>
/// Several processes compete for the leases of object topics. Their clocks disagree, and an operator takes leases by force.
/// </summary>
internal sealed class SharedCluster : Scenario
{
    public override string Name => "cluster";

    public override bool AuditsLeftovers => true;

    public override async Task RunAsync(SimRun run)
    {
        run.World.ClocksAgree = false;
        run.World.Clocks = process => SetClocks(process, run.Random);
        int nodes = run.Random.Between(2, 3);
        await StartAsync(run, nodes);

        int topics = run.Random.Between(1, 2);
        for (int i = 0; i < topics; i++)
        {
            await AddTopicAsync(run, $"topic{i}");
        }
        run.AddGroup("group");
        run.Add(new FencerActor(run.World, "fencer"));
        if (run.Random.Chance(0.6))
        {
            run.Add(new OperatorActor(run, "operator", alone: false));
        }
        TimeSpan length = TimeSpan.FromSeconds(run.Random.Between(30, 400));
        await run.WorkAsync(FaultPlan.Draw(run.Random.Fork(), nodes, length), length);

        await FinishAsync(run);
    }

    /// <summary>Starts processes that share the metadata and the bucket.</summary>
    /// <param name="run">The run.</param>
    /// <param name="nodes">The number of processes that lead partitions.</param>
    /// <param name="others">The number of processes that lead none.</param>
    /// <param name="byReference">See <see cref="ClusterMembership.AppendsByReference"/>.</param>
    /// <param name="options">By default <see cref="EngineOptions.Small"/>.</param>
    public static async Task StartAsync(SimRun run, int nodes, int others = 0, bool byReference = false, BrokerOptions? options = null)
    {
        run.Watch();
        for (int i = 0; i < nodes + others; i++)
        {
            int capacity = i < nodes ? 1 : 0;
            run.World.AddNode(
                options ?? EngineOptions.Small,
                name => new ClusterMembership { AgentId = name, Capacity = capacity, AppendsByReference = byReference }).Start();
        }
        run.Supervise();
        await run.UntilAsync(() => run.World.Nodes.All(n => n.Broker is not null), "the first start");
    }

    /// <summary>Ends the faults, lets all clients finish and checks all data.</summary>
    public static async Task FinishAsync(SimRun run)
    {
        await run.HealAsync();
        await run.FinishAsync(TimeSpan.FromMinutes(5), a => a is not GroupMemberActor);
        foreach (GroupModel group in run.Groups)
        {
            await LostCoordinator.CheckAsync(run, group);
        }
        await FinishClientsAsync(run);
        await BucketAudit.WaitAsync(run);
        await CheckLogsAsync(run);
    }

    /// <summary>Lets all clients finish, then checks the topics and the groups.</summary>
    public static async Task FinishClientsAsync(SimRun run)
    {
        await run.FinishAsync(TimeSpan.FromMinutes(5));
        // Wait until every process has seen the last topic changes.
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(10));
        await FinalAudit.CheckTopicsAsync(run.World, run.Model);
        foreach (GroupModel group in run.Groups)
        {
            await FinalAudit.CheckGroupAsync(run.Model, group, (await CoordinatorAsync(run, group)).Broker!);
        }
    }

    /// <summary>Checks the records and the manifest of every partition.</summary>
    public static async Task CheckLogsAsync(SimRun run, Func<string, int?>? bytesOf = null, TopicPartition[]? except = null)
    {
        foreach (PartitionModel model in run.Model.Partitions.Values.Where(p => !p.Deleted && except?.Contains(p.Partition) != true))
        {
            (long start, List<ulong> records) = await ReadFromLeaderAsync(run, model.Partition);
            FinalAudit.Check(run.Model, model, start, records);
        }
        foreach (Lease lease in await run.World.Database.Store.ListLeasesAsync(CancellationToken.None))
        {
            await FinalAudit.CheckManifestAsync(run.World, lease, bytesOf);
        }
    }

    /// <summary>Waits until a process other than <paramref name="former"/> holds the lease of a partition.</summary>
    public static async Task<SimNode> HolderAsync(SimRun run, TopicPartition partition, SimNode? former = null)
    {
        while (true)
        {
            Lease lease = (await run.World.Database.Store.ReadLeasesAsync([partition], CancellationToken.None))[0];
            if (run.World.Nodes.FirstOrDefault(n => n != former && n.Broker is { } broker && broker.Server.Incarnation == lease.Holder) is { } node)
            {
                return node;
            }
            await run.Kernel.DelayAsync(TimeSpan.FromMilliseconds(50));
        }
    }

    /// <summary>Waits until a process holds the lease of a group's shard.</summary>
    public static Task<SimNode> CoordinatorAsync(SimRun run, GroupModel group) =>
        HolderAsync(run, run.World.Nodes[0].Broker!.Groups.ShardOf(group.Name)!.Value);

    private static void SetClocks(SimProcess process, SimRandom random)
    {
        process.Clock.Skew = TimeSpan.FromSeconds(random.Between(-600, 600));
        process.Clock.Rate = 1 + ((random.NextDouble() - 0.5) * 0.04);
    }

    public static async Task AddTopicAsync(SimRun run, string name, Durability durability = Durability.Object)
    {
        LocalBroker broker = run.World.Nodes[0].Broker!;
        TopicDescription topic = await broker.TopicAdmin.CreateAsync(name, run.Random.Between(1, 3), durability, EngineOptions.Topic, CancellationToken.None);
        run.Model.Topics.Add(new TopicModel(topic));
        for (int p = 0; p < topic.Partitions; p++)
        {
            TopicPartition partition = new(topic.Id, p);
            run.Add(new ProducerActor(run.World, run.Model, $"{name}.{p}.p", partition, new ProducerPlan()));
            // Without a short timeout, a producer would wait for a leader that cannot commit instead of looking for its successor.
            ProducerPlan impatient = new() { Idempotent = false, Timeout = TimeSpan.FromSeconds(2) };
            run.Add(new ProducerActor(run.World, run.Model, $"{name}.{p}.plain", partition, impatient));
            if (run.Random.Chance(0.3))
            {
                ProducerPlan weak = new() { Idempotent = false, Acks = run.Random.Chance(0.6) ? Acks.Leader : Acks.None };
                run.Add(new ProducerActor(run.World, run.Model, $"{name}.{p}.weak", partition, weak));
            }
            run.Add(new ReaderActor(run.World, run.Model, $"{name}.{p}.r", partition));
            run.Add(new ReaderActor(run.World, run.Model, $"{name}.{p}.lr", partition, ReadConsistency.Linearizable));
            run.Add(new EndActor(run.World, run.Model, $"{name}.{p}.e", partition, ReadConsistency.Linearizable));
        }
    }

    private static async Task<(long Start, List<ulong> Records)> ReadFromLeaderAsync(SimRun run, TopicPartition partition)
    {
        TimeSpan until = run.Kernel.Now + TimeSpan.FromMinutes(2);
        while (run.Kernel.Now < until)
        {
            try
            {
                if (await FindLeaderAsync(run, partition) is { } leader)
                {
                    return await FinalAudit.ReadAsync(leader, partition);
                }
            }
            catch (BrokerException)
            {
                // The process has just lost the lease. Try again with the next leader.
            }
            await run.Kernel.DelayAsync(TimeSpan.FromMilliseconds(200));
        }
        throw new InvariantException($"No progress: nobody leads {partition} in a healthy world.");
    }

    // Returns the process that serves under the lease in the metadata, not one that only believes it leads.
    private static async Task<LocalBroker?> FindLeaderAsync(SimRun run, TopicPartition partition)
    {
        long epoch = (await run.World.Database.Store.ListLeasesAsync(CancellationToken.None)).Single(l => l.Partition == partition).Epoch;
        foreach (SimNode node in run.World.Nodes.Where(n => n.Leads))
        {
            if (node.Broker is { } broker && broker.Topics.Find(partition.Topic) is not null
                && broker.Partitions.Describe(partition.Topic)[partition.Partition] is { Online: true } status && status.LeaderEpoch == epoch)
            {
                return broker;
            }
        }
        return null;
    }
}
