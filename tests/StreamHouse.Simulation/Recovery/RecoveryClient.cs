using StreamHouse.Broker;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.World;

namespace StreamHouse.Simulation.Recovery;

/// <summary>Writes records, transactions and offsets one call at a time, and repeats each until it is answered. So its model is exact.</summary>
internal sealed class RecoveryClient(SimWorld world, SimRandom random)
{
    public const string Group = "pipeline";

    private readonly ClientLink _link = new(world, world.Kernel.World);
    private readonly Dictionary<TopicId, int> _sequences = [];
    private ProducerIdentity? _idempotent;
    private (string Id, ProducerIdentity Producer)? _transactional;
    private long _nextRecord;

    public List<WrittenLog> All { get; } = [];

    public List<WrittenLog> Live { get; } = [];

    public DateTimeOffset Now => world.Kernel.World.Clock.GetUtcNow();

    /// <summary>Creates a topic whose records expire, and one that is compacted.</summary>
    public async Task CreateTopicsAsync(Durability durability)
    {
        bool isFirstTailed = random.Chance(0.5);
        await CreateAsync("expiring", isFirstTailed ? durability : Durability.Object, TopicConfig.Default.With("retention.ms", "45000"));
        await CreateAsync("compacted", isFirstTailed ? Durability.Object : durability, TopicConfig.Default.With("cleanup.policy", "compact"));

        async Task CreateAsync(string name, Durability chosen, TopicConfig config) =>
            Add(new WrittenLog(await CallAsync(b => b.TopicAdmin.CreateAsync(name, 1, chosen, config, CancellationToken.None))));
    }

    /// <summary>Adds a topic. It replaces one of its name. Transactional producers start again then.</summary>
    public void Add(WrittenLog log)
    {
        Live.RemoveAll(other => other.Topic.Name == log.Topic.Name);
        Live.Add(log);
        All.Add(log);
        _transactional = null;
    }

    public async Task WorkAsync(int steps)
    {
        for (int i = 0; i < steps; i++)
        {
            await (random.Chance(0.35) ? TransactAsync() : AppendAndCommitAsync(random.Pick(Live)));
            await PauseAsync();
        }
    }

    public async Task AppendAndCommitAsync(WrittenLog log)
    {
        _idempotent ??= new ProducerIdentity(await CallAsync(b => b.Partitions.NewProducerIdAsync(CancellationToken.None)), 0);
        long next = await AppendAsync(log, _idempotent.Value, null) + 1;
        await CallAsync(async b =>
            Require(
                (await b.Groups.CommitOffsetsAsync(Group, null, [new OffsetCommit(log.Partition, next)], CancellationToken.None))[0], "The commit failed."));
        log.Commits.Add((next, Now));
    }

    public async Task AuditAsync(string what)
    {
        foreach (WrittenLog log in Live)
        {
            log.Check(await ReadAsync(log.Partition), DateTimeOffset.MaxValue, Now, what);
        }
    }

    public async Task<LogImage> ReadAsync(TopicPartition partition)
    {
        Dictionary<long, ulong> visible = [];
        for (long next = 0; ;)
        {
            Fetched fetched = await FetchAsync(partition, next);
            if (next == fetched.HighWatermark && fetched.Error == BrokerErrorCode.None)
            {
                return new LogImage(fetched.LogStart, next, visible);
            }
            CommittedRecords committed = CommittedRecords.Of(fetched, next);
            committed.Records.ForEach(record => visible.Add(record.Offset, record.Hash));
            next = Math.Max(fetched.LogStart, committed.NextOffset);
        }
    }

    public Task<Fetched> FetchAsync(TopicPartition partition, long offset) => CallAsync(async b =>
    {
        Fetched fetched = await Requests.FetchAsync(b, partition, offset, 1 << 20, TimeSpan.Zero, isolation: IsolationLevel.ReadCommitted);
        return offset < fetched.LogStart || (Require(fetched.Error, fetched.Message) && (fetched.Batches.Length > 0 || offset == fetched.HighWatermark))
            ? fetched
            : throw new BrokerException(BrokerErrorCode.TimedOut, $"A transaction stays open at offset {offset} of {partition}.");
    });

    /// <summary>Calls one server after the other, until one answers.</summary>
    public async Task<T> CallAsync<T>(Func<LocalBroker, Task<T>> call, int seconds = 20)
    {
        for (DateTimeOffset until = Now.AddMinutes(5); ; await _link.AfterFailureAsync())
        {
            try
            {
                return await _link.Connection.CallAsync(call, TimeSpan.FromSeconds(seconds));
            }
            catch (Exception e) when (ClientLink.IsFailure(e) || e is BrokerException { Code: BrokerErrorCode.UnknownTopic })
            {
                WrittenLog.Demand(Now < until, () => $"No progress within five minutes: {e.Message}");
            }
        }
    }

    public Task DoAsync(Func<LocalBroker, Task> call) => CallAsync(async b =>
    {
        await call(b);
        return true;
    });

    private static bool Require(BrokerErrorCode error, string? message) =>
        error == BrokerErrorCode.None ? true : throw new BrokerException(error, $"{message}");

    private Task PauseAsync() => world.Kernel.DelayAsync(TimeSpan.FromMilliseconds(random.Next(random.Chance(0.5) ? 100 : 5000)));

    private async Task TransactAsync()
    {
        string name = $"writer{All.Count}";
        (string id, ProducerIdentity producer) = _transactional ??=
            (name, await CallAsync(b => b.Transactions.InitAsync(name, TimeSpan.FromMinutes(15), null, CancellationToken.None)));
        (WrittenTransaction transaction, bool commits) = (new(), random.Chance(0.6));
        await DoAsync(b => b.Transactions.AddPartitionsAsync(id, producer, Live.ConvertAll(log => log.Partition), CancellationToken.None));
        foreach (WrittenLog log in Live)
        {
            await AppendAsync(log, producer, transaction);
        }
        await PauseAsync();
        transaction.CommitSentAt = commits ? Now : null;
        _transactional = (id, await CallAsync(b => b.Transactions.EndAsync(id, producer, commits, bumpsEpoch: true, CancellationToken.None)));
        transaction.CommittedAt = commits ? Now : null;
    }

    private async Task<long> AppendAsync(WrittenLog log, ProducerIdentity producer, WrittenTransaction? transaction)
    {
        (string key, DateTimeOffset sentAt) = ($"key{random.Next(4)}", Now);
        MadeBatch batch = RecordMaker.Make(
            key, ref _nextRecord, 1, 100, sentAt.ToUnixTimeMilliseconds(), random, producer.Id,
            transaction is null ? _sequences.GetValueOrDefault(log.Topic.Id) : 0, producer.Epoch, isTransactional: transaction is not null);
        TransactionClaim? claim = transaction is null ? null : new TransactionClaim(_transactional!.Value.Id, false);
        long offset = await CallAsync(async b =>
            await Requests.AppendAsync(b, log.Partition, batch.Bytes, Acks.All, claim) is var result
                && Require(result.Error, result.Message) ? result.BaseOffset : -1);
        _sequences[log.Topic.Id] = transaction is null ? batch.NextSequence : _sequences.GetValueOrDefault(log.Topic.Id);
        WrittenLog.Demand(
            log.Records.TryAdd(offset, new WrittenRecord(key, batch.Hashes[0], sentAt, Now, transaction)),
            () => $"Offset {offset} of {log.Topic.Name} was acknowledged twice.");
        return offset;
    }
}
