using StreamHouse.Broker;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.World.Nodes;

namespace StreamHouse.Simulation.Scenarios;

/// <summary>
/// Producers commit, abort and abandon transactions, and fence each other, while servers fail. Each transaction must become visible as a whole, with
/// its offset, or not at all. In the end no transaction may be open.
/// </summary>
/// <param name="isLocal">Whether a unified server has a local topic. Otherwise a fleet has an object topic, sometimes behind an API server.</param>
internal sealed class Transactions(bool isLocal) : Scenario
{
    private const int Partitions = 2;

    public override string Name => isLocal ? "local transactions" : "transactions";

    public override bool AuditsLeftovers => true;

    public override async Task RunAsync(SimRun run)
    {
        if (isLocal)
        {
            await SingleNode.StartAsync(run);
        }
        else
        {
            await SharedCluster.StartAsync(run, nodes: 2, others: run.Random.Between(0, 1));
        }
        TopicDescription topic = await run.World.Nodes[0].Broker!.TopicAdmin.CreateAsync(
            "topic", Partitions, isLocal ? Durability.Local : Durability.Object, run.Topic, CancellationToken.None);
        run.Model.Topics.Add(new TopicModel(topic));
        TopicPartition[] partitions = [.. Enumerable.Range(0, Partitions).Select(p => new TopicPartition(topic.Id, p))];

        // Until then, other processes may not know the topic.
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(3));
        TransactionModel model = new();
        int starts = 0;
        TransactionActor[] producers =
        [
            new(run.World, model, "steady", topic, () => "shared"),
            new(run.World, model, "rival", topic, () => "shared") { Pause = (TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(30)) },
            new(run.World, model, "passing", topic, () => $"passing{starts++}") { DeathAfterFailure = 1 },
        ];
        Array.ForEach(producers, run.Add);
        Array.ForEach(partitions, p => run.Add(new CommittedReaderActor(run.World, model, $"{p.Partition}.r", p)));
        TimeSpan length = TimeSpan.FromSeconds(run.Random.Between(20, 80));
        List<Fault> faults = FaultPlan.Draw(run.Random.Fork(), run.World.Nodes.Count, length);
        faults.AddRange(Enumerable.Range(0, run.Random.Between(0, 4)).Select(_ => PowerLossAtTheEnd(run.Random, length, producers)));
        await run.WorkAsync([.. faults.OrderBy(f => f.At)], length);

        // The producers leave while faults still last, so the servers must end their transactions.
        Array.ForEach(producers, p => p.Finishing = true);
        await run.HealAsync();
        await run.FinishAsync(TimeSpan.FromMinutes(3));
        await AuditAsync(run, model, partitions, producers);
    }

    /// <summary>Waits until no transaction is open, and compares the logs and the offsets with what the clients know.</summary>
    public static async Task AuditAsync(
        SimRun run, TransactionModel model, IEnumerable<TopicPartition> partitions, IEnumerable<TransactionActor> producers)
    {
        // The logs come first, because a request for stable offsets writes missing markers.
        Dictionary<TopicPartition, List<(long, ulong)>> logs = [];
        foreach (TopicPartition partition in partitions)
        {
            logs[partition] = await SettledAsync(run, $"transaction in {partition}", b => ReadAsync(b, partition));
        }
        foreach (string id in producers.SelectMany(p => p.Ids).Distinct())
        {
            StableOffsets stable = await SettledAsync(run, $"transaction of {id}", b => FetchOffsetsAsync(b, id));
            model.ReadOffset(id, model.Newest, stable.Offsets is [var offset] ? offset.Offset : 0);
        }
        model.Check(logs);
    }

    // Random faults rarely meet the few milliseconds between a decision and its markers.
    private static Fault PowerLossAtTheEnd(SimRandom random, TimeSpan length, TransactionActor[] producers)
    {
        TimeSpan delay = random.Duration(TimeSpan.FromMilliseconds(0.2), TimeSpan.FromMilliseconds(8));
        return new Fault(length * random.NextDouble(), $"power loss {delay} after the next request to end a transaction", world =>
        {
            Array.ForEach(producers, p => p.Ending = broker =>
            {
                Array.ForEach(producers, other => other.Ending = null);
                if (!world.IsHealed && world.Nodes.FirstOrDefault(n => n.Broker == broker) is { } node)
                {
                    world.Kernel.Schedule(world.Kernel.World, delay, _ => node.LosePower(), null);
                }
            });
        });
    }

    // Asks all processes until one returns a result.
    private static async Task<T> SettledAsync<T>(SimRun run, string what, Func<LocalBroker, Task<T?>> ask)
        where T : class
    {
        for (TimeSpan until = run.Kernel.Now + TimeSpan.FromMinutes(2); run.Kernel.Now < until; await run.Kernel.DelayAsync(TimeSpan.FromSeconds(1)))
        {
            foreach (SimNode node in run.World.Nodes.Where(n => n.Leads))
            {
                try
                {
                    if (node.Broker is { } broker && await ask(broker) is { } result)
                    {
                        return result;
                    }
                }
                catch (BrokerException e) when (e.Code.IsRetriable())
                {
                    // Another process is responsible.
                }
            }
        }
        throw new InvariantException($"No progress: a {what} is still open after two minutes of a healthy world.");
    }

    private static async Task<StableOffsets?> FetchOffsetsAsync(LocalBroker broker, string group) =>
        await broker.Transactions.FetchStableOffsetsAsync(group, null, CancellationToken.None) is { Unstable.Count: 0 } stable ? stable : null;

    // Returns null while a transaction is open.
    private static async Task<List<(long, ulong)>?> ReadAsync(LocalBroker broker, TopicPartition partition)
    {
        List<(long, ulong)> records = [];
        for (long offset = 0; ;)
        {
            Fetched fetched = await Requests.FetchAsync(broker, partition, offset, 1 << 20, TimeSpan.Zero, isolation: IsolationLevel.ReadCommitted);
            if (fetched.Error != BrokerErrorCode.None)
            {
                throw new BrokerException(fetched.Error, fetched.Message!);
            }
            if (fetched.Batches.Length == 0)
            {
                return offset == fetched.LogEnd ? records : null;
            }
            CommittedRecords read = CommittedRecords.Of(fetched, offset);
            records.AddRange(read.Records);
            offset = read.NextOffset;
        }
    }
}
