using StreamHouse.Broker;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Actors;

/// <summary>Writes step by step, and remembers what readers of committed records must find after a restore.</summary>
internal sealed class RestoreClient(SimRun run)
{
    private static readonly TimeSpan TransactionTimeout = TimeSpan.FromMinutes(15);

    private readonly ClientLink _link = new(run.World, run.Kernel.World);
    private readonly Dictionary<TopicPartition, Log> _logs = [];
    private readonly HashSet<long> _producerIds = [];
    private Producer? _idempotent;
    private long _nextRecord;

    public async Task<TopicPartition> CreateAsync(string name, Durability durability)
    {
        TopicDescription topic = await CallAsync(b => b.TopicAdmin.CreateAsync(name, 1, durability, EngineOptions.Topic, CancellationToken.None));
        TopicPartition partition = new(topic.Id, 0);
        _logs.Add(partition, new Log());
        return partition;
    }

    /// <summary>Writes some records and transactions to all partitions.</summary>
    public async Task WorkAsync()
    {
        Producer producer = await BeginAsync($"worker{_producerIds.Count}");
        for (int i = run.Random.Between(1, 4); i > 0; i--)
        {
            await WriteAsync(producer, [.. _logs.Keys]);
            foreach (TopicPartition partition in _logs.Keys)
            {
                await AppendAsync(partition);
            }
            await EndAsync(producer, commits: run.Random.Chance(0.6));
        }
    }

    /// <summary>Appends a record of an idempotent producer that outlives all restores. Returns its offset.</summary>
    public async Task<long> AppendAsync(TopicPartition partition)
    {
        _idempotent ??= NewProducer(null, new ProducerIdentity(await CallAsync(b => b.Partitions.NewProducerIdAsync(CancellationToken.None)), 0));
        (long offset, MadeBatch batch) = await SendAsync(_idempotent, partition);
        _logs[partition].Committed.Add(offset, batch.Hashes[0]);
        _logs[partition].LastIdempotent = (offset, batch);
        return offset;
    }

    /// <summary>Starts a transactional producer, and writes a record to each given partition.</summary>
    public async Task<Producer> BeginAsync(string id, params TopicPartition[] partitions)
    {
        Producer producer = NewProducer(id, await CallAsync(b => b.Transactions.InitAsync(id, TransactionTimeout, null, CancellationToken.None)));
        await WriteAsync(producer, partitions);
        return producer;
    }

    public async Task WriteAsync(Producer producer, params TopicPartition[] partitions)
    {
        foreach (TopicPartition partition in partitions)
        {
            await CallAsync(async b =>
            {
                await b.Transactions.AddPartitionsAsync(producer.Id!, producer.Identity, [partition], CancellationToken.None);
                return true;
            });
            (long offset, MadeBatch batch) = await SendAsync(producer, partition);
            producer.Open.Add((partition, offset, batch.Hashes[0]));
        }
    }

    /// <summary>Ends the transaction, and waits for its markers.</summary>
    public async Task EndAsync(Producer producer, bool commits)
    {
        await CallAsync(b => b.Transactions.EndAsync(producer.Id!, producer.Identity, commits, bumpsEpoch: false, CancellationToken.None));
        if (commits)
        {
            ExpectCommitted(producer);
        }
        producer.Open.Clear();
        await run.Kernel.DelayAsync(TimeSpan.FromMilliseconds(500));
    }

    public void ExpectCommitted(Producer producer) => producer.Open.ForEach(r => _logs[r.Partition].Committed.Add(r.Offset, r.Hash));

    /// <summary>Checks the records and the idempotent producer of each partition.</summary>
    public async Task AuditAsync()
    {
        foreach ((TopicPartition partition, Log log) in _logs)
        {
            (long offset, MadeBatch batch) = log.LastIdempotent;
            AppendResult again = await AppendAsync(partition, batch, claim: null);
            Require(again.BaseOffset == offset, $"A retry of the batch at offset {offset} of {partition} got offset {again.BaseOffset}.");
            await AppendAsync(partition);

            List<(long, ulong)> read = await ReadCommittedAsync(partition);
            List<(long, ulong)> expected = [.. log.Committed.Select(r => (r.Key, r.Value))];
            Require(
                read.SequenceEqual(expected),
                $"{partition} lacks the offsets [{Offsets(expected.Except(read))}], and should not show [{Offsets(read.Except(expected))}].");
        }

        static string Offsets(IEnumerable<(long Offset, ulong)> records) => string.Join(' ', records.Select(r => r.Offset));
    }

    /// <summary>Calls one server after the other, until one answers.</summary>
    public async Task<T> CallAsync<T>(Func<LocalBroker, Task<T>> call)
    {
        for (TimeSpan until = run.Kernel.Now + TimeSpan.FromMinutes(2); ; await _link.AfterFailureAsync())
        {
            try
            {
                T result = await _link.Connection.CallAsync(call, TimeSpan.FromSeconds(5));
                _link.Succeeded();
                return result;
            }
            catch (Exception e) when (ClientLink.IsFailure(e) || e is BrokerException { Code: BrokerErrorCode.UnknownTopic })
            {
                Require(run.Kernel.Now < until, $"No progress within two minutes: {e.Message}");
            }
        }
    }

    private Producer NewProducer(string? id, ProducerIdentity identity)
    {
        Require(_producerIds.Add(identity.Id), $"Producer id {identity.Id} was given out twice.");
        return new Producer(id, identity);
    }

    private async Task<(long Offset, MadeBatch Batch)> SendAsync(Producer producer, TopicPartition partition)
    {
        MadeBatch batch = RecordMaker.Make(
            "client", ref _nextRecord, 1, 100, run.Kernel.World.Clock.GetUtcNow().ToUnixTimeMilliseconds(), run.Random, producer.Identity.Id,
            producer.Sequences.GetValueOrDefault(partition), producer.Identity.Epoch, isTransactional: producer.Id is not null);
        AppendResult result = await AppendAsync(partition, batch, producer.Id is null ? null : new TransactionClaim(producer.Id, false));
        producer.Sequences[partition] = batch.NextSequence;
        return (result.BaseOffset, batch);
    }

    private Task<AppendResult> AppendAsync(TopicPartition partition, MadeBatch batch, TransactionClaim? claim) => CallAsync(async b =>
        await Requests.AppendAsync(b, partition, batch.Bytes, Acks.All, claim) is var result && result.Error == BrokerErrorCode.None
            ? result : throw new BrokerException(result.Error, result.Message!));

    private async Task<List<(long, ulong)>> ReadCommittedAsync(TopicPartition partition)
    {
        List<(long, ulong)> records = [];
        for (long next = 0; ;)
        {
            long offset = next;
            Fetched fetched = await CallAsync(async b =>
                await Requests.FetchAsync(b, partition, offset, 1 << 20, TimeSpan.Zero, isolation: IsolationLevel.ReadCommitted) is var one
                && one.Error == BrokerErrorCode.None ? one : throw new BrokerException(one.Error, one.Message ?? "The fetch failed."));
            if (offset == fetched.HighWatermark)
            {
                return records;
            }
            Require(fetched.Batches.Length > 0, $"A transaction stays open at offset {offset} of {partition}.");
            CommittedRecords committed = CommittedRecords.Of(fetched, offset);
            records.AddRange(committed.Records);
            next = committed.NextOffset;
        }
    }

    /// <summary>A producer. It is transactional if it has an id.</summary>
    internal sealed record Producer(string? Id, ProducerIdentity Identity)
    {
        public Dictionary<TopicPartition, int> Sequences { get; } = [];

        /// <summary>The records of its open transaction.</summary>
        public List<(TopicPartition Partition, long Offset, ulong Hash)> Open { get; } = [];
    }

    private sealed class Log
    {
        public SortedDictionary<long, ulong> Committed { get; } = [];

        public (long Offset, MadeBatch Batch) LastIdempotent { get; set; }
    }
}
