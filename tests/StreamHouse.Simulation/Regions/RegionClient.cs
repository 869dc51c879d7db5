using System.Text;
using StreamHouse.Broker;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Records;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;

namespace StreamHouse.Simulation.Regions;

/// <summary>A partition by the name of its topic, which all regions share.</summary>
internal readonly record struct NamedPartition(string Topic, int Number)
{
    public TopicPartition In(LocalBroker broker) => new(SimRemoteLog.Require(broker, Topic).Id, Number);

    public override string ToString() => $"{Topic}/{Number}";
}

/// <summary>A record. A null value is a tombstone.</summary>
internal sealed record Entry(string Key, string? Value);

/// <summary>The committed records of a partition.</summary>
internal sealed record ReadLog(long Start, long End, SortedDictionary<long, Entry> Records)
{
    /// <summary>The newest value of each key that is not deleted.</summary>
    public static string Table(IEnumerable<Entry> records) => string.Join(
        ' ', records.GroupBy(r => r.Key).Select(key => key.Last()).Where(r => r.Value is not null).Select(r => $"{r.Key}={r.Value}").Order(
            StringComparer.Ordinal));
}

/// <summary>
/// An idempotent producer and a reader in one region. It repeats each call until it is answered, so its caller knows every outcome.
/// </summary>
internal sealed class RegionClient(SimRegion region)
{
    private readonly Dictionary<NamedPartition, int> _sequences = [];

    public SimRegion Region => region;

    /// <summary>Null before the first append.</summary>
    public ProducerIdentity? Producer { get; private set; }

    /// <summary>Appends one batch, and returns its offset.</summary>
    /// <param name="times">How often to send it, as after lost responses.</param>
    /// <exception cref="BrokerException">The batch is refused for good.</exception>
    public async Task<long> AppendAsync(NamedPartition partition, IReadOnlyList<Entry> entries, int times = 1)
    {
        Producer ??= new ProducerIdentity(await region.CallAsync(b => b.Partitions.NewProducerIdAsync(default)), 0);
        long offset = -1;
        for (int i = 0; i < times; i++)
        {
            long answer = await AppendAsync(partition, entries, Producer.Value, _sequences.GetValueOrDefault(partition), transaction: null);
            Invariants.Require(i == 0 || answer == offset, $"A repeated batch got offset {answer} after {offset}.");
            offset = answer;
        }
        _sequences[partition] = _sequences.GetValueOrDefault(partition) + entries.Count;
        return offset;
    }

    public Task<long> AppendAsync(
        NamedPartition partition, IReadOnlyList<Entry> entries, ProducerIdentity producer, int sequence, string? transaction)
    {
        using RecordBatchBuilder builder = new();
        foreach (Entry entry in entries)
        {
            builder.Add(
                region.World.Kernel.World.Clock.GetUtcNow().ToUnixTimeMilliseconds(), Encoding.UTF8.GetBytes(entry.Key),
                entry.Value is null ? null : Encoding.UTF8.GetBytes(entry.Value));
        }
        byte[] batch = builder.Build(new RecordBatchOptions
        {
            ProducerId = producer.Id, ProducerEpoch = producer.Epoch, BaseSequence = sequence, IsTransactional = transaction is not null,
        }).ToArray();
        TransactionClaim? claim = transaction is null ? null : new TransactionClaim(transaction, false);
        return region.CallAsync(async b =>
            await Requests.AppendAsync(b, partition.In(b), batch, Acks.All, claim) is var result
                && Require(result.Error, result.Message) ? result.BaseOffset : -1);
    }

    public Task CommitAsync(string group, NamedPartition partition, long offset) => region.CallAsync(async b =>
        Require((await b.Groups.CommitOffsetsAsync(group, null, [new OffsetCommit(partition.In(b), offset)], default))[0], "The commit failed."));

    public Task<long?> FetchCommitAsync(string group, NamedPartition partition) =>
        region.CallAsync(async b => await b.Groups.FetchOffsetsAsync(group, [partition.In(b)], default) is [{ } found] ? found.Offset : (long?)null);

    /// <summary>Reads as a consumer of committed records does. It must reach the end.</summary>
    public async Task<ReadLog> ReadAsync(NamedPartition partition)
    {
        SortedDictionary<long, Entry> records = [];
        for (long next = 0; ;)
        {
            Fetched fetched = await region.CallAsync(async b =>
                await Requests.FetchAsync(b, partition.In(b), next, 1 << 20, TimeSpan.Zero, isolation: IsolationLevel.ReadCommitted) is var read
                && (next < read.LogStart || (Require(read.Error, read.Message) && (read.Batches.Length > 0 || next == read.HighWatermark)))
                    ? read
                    : throw new BrokerException(BrokerErrorCode.TimedOut, $"A reader waits at offset {next} of {partition}."));
            next = Math.Max(fetched.LogStart, Collect(fetched, next, records));
            if (fetched.Error == BrokerErrorCode.None && next >= fetched.HighWatermark)
            {
                return new ReadLog(fetched.LogStart, next, records);
            }
        }
    }

    private static long Collect(Fetched fetched, long next, SortedDictionary<long, Entry> records)
    {
        AbortedFilter filter = new(fetched.Aborted);
        foreach (RecordBatchView batch in new RecordBatchWalker(fetched.Batches))
        {
            Invariants.Require(batch.Crc == batch.ComputeCrc(), $"The batch at offset {batch.BaseOffset} has a wrong checksum.");
            for (RecordReader reader = filter.Hides(batch) ? default : new(batch, batch.Payload); reader.MoveNext();)
            {
                if (reader.Current.Offset >= next)
                {
                    records[reader.Current.Offset] = new Entry(
                        Encoding.UTF8.GetString(reader.Current.Key.Span), reader.Current.IsValueNull ? null
                            : Encoding.UTF8.GetString(reader.Current.Value.Span));
                }
            }
            next = batch.NextOffset;
        }
        return next;
    }

    private static bool Require(BrokerErrorCode error, string? message) =>
        error == BrokerErrorCode.None ? true : throw new BrokerException(error, $"{message}");
}
