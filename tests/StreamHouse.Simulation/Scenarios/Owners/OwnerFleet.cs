using StreamHouse.Broker;
using StreamHouse.Broker.Cluster;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Metadata;
using StreamHouse.Simulation.World.Nodes;

namespace StreamHouse.Simulation.Scenarios.Owners;

/// <summary>The servers of one database, and a client that writes to them step by step. Nothing restarts a server that has ended.</summary>
internal sealed class OwnerFleet(SimRun run, SimWorld world)
{
    private static readonly TimeSpan StartMax = TimeSpan.FromMinutes(8);

    private readonly ClientLink _link = new(world, run.Kernel.World);
    private long _nextRecord;

    /// <summary>The engine's limits, with the default times for milestones and orphans.</summary>
    public static BrokerOptions Options { get; } = EngineOptions.Small with
    {
        Lifecycle = EngineOptions.Small.Lifecycle with { OrphanRetention = TimeSpan.FromDays(30) },
    };

    public SimWorld World => world;

    /// <summary>Why the servers have ended.</summary>
    public string Refusals => string.Join(" ", world.Nodes.Select(n => n.Refusal?.Message));

    /// <summary>Starts the first fleet of a run.</summary>
    public static async Task<OwnerFleet> StartAsync(SimRun run, int nodes)
    {
        OwnerFleet fleet = new(run, run.World);
        Require(await fleet.TryStartAsync(Options, nodes), $"A new fleet does not start: {fleet.Refusals}");
        return fleet;
    }

    /// <summary>Restores a copy into another database. It has the same bucket, and no servers yet.</summary>
    public async Task<OwnerFleet> BesideAsync(DatabaseCopy copy, CopyKind kind)
    {
        SimWorld other = await run.World.AddDatabaseAsync();
        await copy.RestoreAsync(other.Database, kind);
        return new OwnerFleet(run, other);
    }

    /// <summary>Starts new servers at the same time. Returns false if one is refused.</summary>
    public async Task<bool> TryStartAsync(BrokerOptions options, int nodes = 1)
    {
        List<SimNode> added = [.. Enumerable.Range(0, nodes).Select(_ => world.AddNode(options, name => new ClusterMembership { AgentId = name }))];
        added.ForEach(n => n.Start());
        await UntilAsync(() => added.TrueForAll(n => n.Broker is not null || !n.IsUp), StartMax, "A start has neither succeeded nor failed.");
        return added.TrueForAll(n => n.IsUp);
    }

    public void Kill() => world.Nodes.ToList().ForEach(n => n.Kill());

    /// <summary>Waits until all servers have ended by themselves.</summary>
    public Task UntilStoppedAsync(TimeSpan limit) =>
        UntilAsync(() => world.Nodes.All(n => !n.IsUp), limit, "A server keeps running although its database does not own the bucket.");

    /// <summary>Waits until the database has set its next milestone, and the bucket has it.</summary>
    public async Task NextMilestoneAsync()
    {
        long before = await world.Database.Store.ReadMilestoneAsync(CancellationToken.None);
        await UntilAsync(
            () => world.Bucket.Objects.Keys.Any(k => k.EndsWith($"{before + 1:D20}.json", StringComparison.Ordinal)), TimeSpan.FromMinutes(4),
            $"No milestone follows number {before}. {Refusals}");
    }

    /// <summary>Creates a topic with one partition.</summary>
    public async Task<OwnedLog> CreateAsync(string name)
    {
        TopicDescription? topic = await TryCallAsync(b => b.TopicAdmin.CreateAsync(name, 1, Durability.Object, EngineOptions.Topic, default));
        return new OwnedLog(new TopicPartition(topic!.Id, 0), []);
    }

    /// <summary>Appends records, each in its own object. Fails if an offset is acknowledged again.</summary>
    /// <returns>False if no server has taken a record for a minute.</returns>
    public async Task<bool> TryWriteAsync(OwnedLog log, int records)
    {
        for (int i = 0; i < records; i++)
        {
            long now = run.Kernel.World.Clock.GetUtcNow().ToUnixTimeMilliseconds();
            MadeBatch batch = RecordMaker.Make($"{world.Name}client", ref _nextRecord, 1, 100, now, run.Random, -1, -1);
            if (await TryCallAsync(b => AppendAsync(b, log.Partition, batch)) is not { } offset)
            {
                return false;
            }
            Require(log.Acknowledged.TryAdd(offset.Value, batch.Hashes[0]), $"Offset {offset.Value} of {log.Partition} was acknowledged twice.");
        }
        return true;
    }

    public async Task WriteAsync(OwnedLog log, int records) =>
        Require(await TryWriteAsync(log, records), $"The owner of the bucket takes no records. {Refusals}");

    /// <summary>Checks that the fleet serves every acknowledged record, and takes a new one.</summary>
    public async Task AuditAsync(OwnedLog log)
    {
        await WriteAsync(log, 1);
        List<ulong> records = await TryCallAsync(async b => (await FinalAudit.ReadAsync(b, log.Partition)).Records) ?? [];
        foreach ((long offset, ulong hash) in log.Acknowledged)
        {
            Require(offset < records.Count && records[(int)offset] == hash, $"The record at offset {offset} of {log.Partition} is lost.");
        }
    }

    /// <summary>Calls one server after the other. Returns null if none has answered for a minute.</summary>
    public async Task<T?> TryCallAsync<T>(Func<LocalBroker, Task<T>> call)
        where T : class
    {
        for (TimeSpan until = run.Kernel.Now + TimeSpan.FromMinutes(1); run.Kernel.Now < until; await _link.AfterFailureAsync())
        {
            try
            {
                return await _link.Connection.CallAsync(call, TimeSpan.FromSeconds(5));
            }
            catch (Exception e) when (ClientLink.IsFailure(e) || e is BrokerException { Code: BrokerErrorCode.UnknownTopic })
            {
                // Try the next server.
            }
        }
        return null;
    }

    public async Task UntilAsync(Func<bool> condition, TimeSpan limit, string otherwise)
    {
        for (TimeSpan until = run.Kernel.Now + limit; !condition(); await run.Kernel.DelayAsync(TimeSpan.FromMilliseconds(100)))
        {
            Require(run.Kernel.Now < until, otherwise);
        }
    }

    private static async Task<Offset> AppendAsync(LocalBroker broker, TopicPartition partition, MadeBatch batch) =>
        await Requests.AppendAsync(broker, partition, batch.Bytes, Acks.All) is var result && result.Error == BrokerErrorCode.None
            ? new Offset(result.BaseOffset) : throw new BrokerException(result.Error, result.Message!);

    private sealed record Offset(long Value);
}

/// <summary>A partition, and the hash of each acknowledged record by offset.</summary>
internal sealed record OwnedLog(TopicPartition Partition, SortedDictionary<long, ulong> Acknowledged);
