using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Quorums;

/// <summary>The clients of two quorum topics: one for all kinds of producers and readers, and one for transactions.</summary>
/// <param name="isSheltered">Whether only planned changes happen. Clients of the API server then see no error, and others only redirections.</param>
internal sealed class QuorumClients(SimRun run, QuorumFleet fleet, bool isSheltered)
{
    private readonly TransactionModel _transactions = new();
    private readonly List<TransactionActor> _transactors = [];
    private TopicPartition[] _transactional = [];

    public List<TopicPartition> Partitions { get; } = [];

    private TimeSpan ReadTimeout => TimeSpan.FromSeconds(isSheltered ? 10 : 3);

    public async Task AddAsync(int factor)
    {
        Array.ForEach(await CreateAsync("plain", factor), AddPlain);
        if (run.Random.Chance(0.5))
        {
            _transactional = await CreateAsync("transactional", factor);
            AddTransactional(fleet.View.Topics[_transactional[0].Topic]);
        }
    }

    /// <summary>Ends the faults and the clients, waits until everything has healed, and checks all records.</summary>
    public async Task FinishAsync()
    {
        fleet.Heal();
        Task finished = run.FinishAsync(TimeSpan.FromMinutes(3));
        await fleet.SettleAsync();
        await finished;
        await Transactions.AuditAsync(run, _transactions, _transactional, _transactors);
        await fleet.SettleAsync();
        await fleet.AwaitEmptyTailsAsync();
        await SharedCluster.CheckLogsAsync(run, except: _transactional);
    }

    private async Task<TopicPartition[]> CreateAsync(string name, int factor)
    {
        TopicPartition[] partitions = await fleet.CreateAsync(name, run.Random.Between(1, 2), new(factor));
        Array.ForEach(partitions, p => fleet.Watch.Expect(p, factor));
        Partitions.AddRange(partitions);
        await run.UntilAsync(() => run.World.Nodes.All(n => n.Broker!.Topics.Find(name) is not null), "a topic that all servers know");
        return partitions;
    }

    private void AddPlain(TopicPartition partition)
    {
        int p = partition.Partition;
        ProducerPlan plan = new()
        {
            Pause = (TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(1.5)),
            Timeout = TimeSpan.FromSeconds(isSheltered ? 10 : 1.5),
            RecordsMax = 2,
            IsSheltered = isSheltered,
        };
        Add(new ProducerActor(run.World, run.Model, $"{p}.p", partition, plan), partition);
        Acks acks = run.Random.Chance(0.5) ? Acks.Leader : p % 2 == 0 ? Acks.LeaderOrMajority : Acks.All;
        plan = plan with { Idempotent = false, InFlightMax = 2, Acks = acks, NeedsDurable = acks != Acks.Leader };
        Add(new ProducerActor(run.World, run.Model, $"{p}.plain", partition, plan), partition);
        ReadConsistency level = run.Random.Pick(Enum.GetValues<ReadConsistency>());
        bool asFollower = level != ReadConsistency.Linearizable;
        Add(new ReaderActor(run.World, run.Model, $"{p}.r", partition, level, asFollower) { Timeout = ReadTimeout }, asFollower ? null : partition);
        run.Add(new EndProbeActor(run, fleet, $"{p}.e", partition));
    }

    private void AddTransactional(TopicDescription topic)
    {
        _transactors.Add(new(run.World, _transactions, "transactor", topic, () => "id")
        {
            TransactionTimeout = TimeSpan.FromSeconds(3),
            Pause = (TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(500)),
        });
        _transactors.ForEach(run.Add);
        foreach (TopicPartition partition in _transactional)
        {
            ReadConsistency level = run.Random.Chance(0.5) ? ReadConsistency.Eventual : ReadConsistency.Strong;
            CommittedReaderActor reader = new(run.World, _transactions, $"{partition.Partition}.c", partition) { Consistency = level };
            reader.Link.Route = random => random.Pick(run.World.Nodes);
            run.Add(reader);
        }
    }

    // A client uses the API server, or the agents: mostly the leader if it needs that.
    private void Add(Actor client, TopicPartition? needsLeaderOf)
    {
        if (run.Random.Chance(0.5))
        {
            client.Link.ForbidsErrors = isSheltered;
        }
        else
        {
            client.Link.Route = random =>
                ((needsLeaderOf is { } partition && random.Chance(0.9) ? fleet.LeaderOf(partition) : null) ?? random.Pick(fleet.Machines)).Engine!;
        }
        run.Add(client);
    }
}
