using System.Text;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Records;
using StreamHouse.Records.Partitioning;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.Kernel;

namespace StreamHouse.Simulation.Mixed;

/// <summary>An idempotent or transactional Kafka producer with one record in flight. It learns of a split late, or by a refusal.</summary>
internal sealed class Writer(SimKernel kernel, Ledger ledger, Story story, bool isTransactional) : Application(kernel)
{
    private const string TransactionalId = "writer";

    private static readonly TimeSpan TransactionTimeout = TimeSpan.FromSeconds(5);

    // With four partitions, each gets a key.
    private static readonly string[] Keys =
    [
        .. Enumerable.Range(0, 100).Select(n => $"key{n}").DistinctBy(key => KeyPartitioner.PartitionOf(Encoding.ASCII.GetBytes(key), 4)),
    ];

    private readonly Dictionary<int, int> _sequences = [];
    private readonly List<Written> _open = [];
    private TopicDescription? _topic;
    private ProducerIdentity? _producer;
    private (int Id, string Field)? _schema;
    private int _urgent;
    private int _sent;

    /// <summary>The only field of its records' schema, which it registers as serializers do. Null for records without a schema.</summary>
    public string? Field { get; set; }

    /// <summary>Whether some of its records are due later.</summary>
    public bool Schedules { get; init; }

    /// <summary>Whether a transactional producer must begin anew after this error.</summary>
    public static bool EndsTransaction(BrokerErrorCode error) => error is BrokerErrorCode.ProducerFenced or BrokerErrorCode.InvalidProducerEpoch
        or BrokerErrorCode.InvalidTransactionState or BrokerErrorCode.UnknownProducer;

    /// <summary>Sends some records without a pause, and waits for their outcomes.</summary>
    public async Task HurryAsync(int records)
    {
        _urgent = records;
        Wake();
        while (_urgent > 0 && Site is not null)
        {
            await Kernel.DelayAsync(TimeSpan.FromMilliseconds(50));
        }
    }

    protected override async Task<TimeSpan> StepAsync(Site site)
    {
        TopicDescription topic = _topic = _topic is null || Random.Chance(0.3) ? await site.DescribeAsync(Stage.Topic) : _topic;
        ProducerIdentity producer = _producer ??= isTransactional
            ? await site.AskAsync(b => b.Transactions.InitAsync(TransactionalId, TransactionTimeout, null, default), TransactionalId)
            : new(await site.AskAsync(b => b.Partitions.NewProducerIdAsync(default)), 0);
        if (Field is { } field && _schema?.Field != field)
        {
            _schema = (await site.AskAsync(broker => SimRegistry.Of(broker).RegisterAsync(field)), field);
        }
        Written record = ledger.Make(Random.Pick(Keys));
        (record.Schema, record.Outcome) = (_schema, isTransactional ? Outcome.Hidden : Outcome.Committed);
        byte[] key = Encoding.ASCII.GetBytes(record.Key);
        int partition = KeyPartitioner.PartitionOf(key, topic.Partitions);
        using RecordBatchBuilder builder = new();
        DateTimeOffset now = Kernel.World.Clock.GetUtcNow();
        record.DueAt = Schedules && record.Number % 4 == 3 ? now.AddSeconds(6) : null;
        RecordHeader[] headers =
            record.DueAt is { } due ? [RecordHeader.FromText("streamhouse.deliver-at", $"{due.ToUnixTimeMilliseconds()}")] : [];
        builder.Add(now.ToUnixTimeMilliseconds(), key, record.Value, headers);
        byte[] batch = builder.Build(new()
        {
            ProducerId = producer.Id,
            ProducerEpoch = producer.Epoch,
            BaseSequence = _sequences.GetValueOrDefault(partition),
            IsTransactional = isTransactional,
        }).ToArray();
        TransactionClaim? claim = isTransactional ? new(TransactionalId, true) : null;

        // A batch with acks=1 keeps its sequence, so that the ledger can still forbid doubles.
        Acks acks = !isTransactional && ++_sent % 2 == 0 ? Acks.LeaderOrMajority : Acks.All;
        try
        {
            record.Place = (partition, await site.AskAsync(
                async broker =>
                {
                    AppendResult result = await Requests.AppendAsync(broker, new(topic.Id, partition), batch, acks, claim);
                    Site.Demand(result.Error, result.Message);

                    // A crash seldom comes just before a sync, so the ledger alone would need many seeds to notice.
                    return result.Durability != AckDurability.Eventual ? result.BaseOffset
                        : throw new InvariantException($"{record} was acknowledged before it was durable.");
                },
                $"{partition}"));
            _sequences[partition] = _sequences.GetValueOrDefault(partition) + 1;
            _open.AddRange(isTransactional ? [record] : []);
        }
        catch (BrokerException e) when (e.Code is BrokerErrorCode.KeyMoved or BrokerErrorCode.TopicReadOnly || EndsTransaction(e))
        {
            Forget();
        }
        Kernel.Trace.Add("writer", $"{record} in {site.Name}");
        await (_open.Count > 0 && Random.Chance(0.5) ? EndAsync(site) : Task.CompletedTask);
        return TimeSpan.FromMilliseconds(--_urgent > 0 ? 1 : Random.Between(100, 2000));
    }

    // A transaction that it leaves open lasts until its timeout, or until the producer starts again in that region.
    protected override async Task CloseAsync(Site site)
    {
        await (_open.Count > 0 && Random.Chance(0.5) ? EndAsync(site) : Task.CompletedTask);
        if (_open.Count > 0)
        {
            story.Note($"stops the producer in {site.Name}, whose transaction stays open from {_open[0]}");
        }
        Forget();
    }

    private bool EndsTransaction(BrokerException e) => isTransactional && EndsTransaction(e.Code);

    // Each transaction has its own epoch, so that a late request cannot reach the next one.
    private async Task EndAsync(Site site)
    {
        (ProducerIdentity producer, bool commits) = (_producer!.Value, Random.Chance(0.75));
        _open.ForEach(record => record.Outcome = commits ? Outcome.Unknown : Outcome.Hidden);
        try
        {
            _producer = await site.AskAsync(b => b.Transactions.EndAsync(TransactionalId, producer, commits, true, default), TransactionalId);
            Kernel.Trace.Add("writer", $"{(commits ? "commits" : "aborts")} from {_open[0]}");
            story.Acted.Add(Feature.Transactions);
            _open.ForEach(record => record.Outcome = commits ? Outcome.Committed : Outcome.Hidden);
            _open.Clear();
            _sequences.Clear();
        }
        catch (BrokerException e) when (EndsTransaction(e))
        {
            Kernel.Trace.Add("writer", $"{e.Message}");
            Forget();
        }
    }

    private void Forget()
    {
        (_topic, _producer, _schema) = (null, null, null);
        _open.Clear();
        _sequences.Clear();
    }
}
