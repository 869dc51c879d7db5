using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Records.Partitioning;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.World;

namespace StreamHouse.Simulation.Splits;

/// <summary>
/// An idempotent Kafka producer. It places each record once, by the partitions that it knows, and never reroutes. Its partitions take turns on one
/// connection, so an append that waits blocks the others.
/// </summary>
/// <param name="isPrompt">Whether it learns of a split within a second, and loses no response. Then no batch may be refused in a calm world.</param>
internal sealed class KafkaKeyProducer(SimWorld world, KeyModel model, string name, TopicDescription topic, KeyHash hash, bool isPrompt)
    : Actor(world, name)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly SortedDictionary<int, Backlog> _backlogs = [];
    private int _partitions = topic.Partitions;
    private TimeSpan _refreshAt;

    protected override async Task RunAsync()
    {
        while (!Finishing || _backlogs.Values.Any(backlog => backlog.Waiting.Count > 0))
        {
            try
            {
                await RefreshAsync();
                for (int count = Finishing ? 0
                    : Random.Between(1, 2) * _partitions; count > 0 && _backlogs.Values.Sum(b => b.Waiting.Count) < 20; count--)
                {
                    KeyedRecord record = model.Make(Name, Random, World.Kernel.Now);
                    int partition = KeyPartitioner.PartitionOf(record.KeyBytes, _partitions, hash);
                    (_backlogs.TryGetValue(partition, out Backlog? backlog) ? backlog : _backlogs[partition] = new Backlog()).Waiting.Add(record);
                }
                foreach ((int partition, Backlog backlog) in _backlogs.Where(b => b.Value.Waiting.Count > 0).Reverse())
                {
                    await SendAsync(partition, backlog);
                }
                await PauseAsync(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(isPrompt ? 100 : 900));
            }
            catch (Exception e) when (ClientLink.IsFailure(e))
            {
                await Link.AfterFailureAsync();
            }
        }
    }

    // Kafka's clients ignore metadata with older leader epochs, so the number never falls.
    private async Task RefreshAsync()
    {
        if (World.Kernel.Now >= _refreshAt)
        {
            _partitions =
                Math.Max(_partitions, await Link.Connection.CallAsync(b => Task.FromResult(b.Topics.Find(topic.Id)?.Partitions ?? 0), Timeout));
            _refreshAt = World.Kernel.Now + (isPrompt ? TimeSpan.Zero : Random.Duration(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(20)));
        }
    }

    private async Task SendAsync(int partition, Backlog backlog)
    {
        backlog.ProducerId ??= await Link.Connection.CallAsync(b => b.Partitions.NewProducerIdAsync(CancellationToken.None), Timeout);
        backlog.Count = backlog.Count > 0 ? backlog.Count : Math.Min(backlog.Waiting.Count, isPrompt ? 1 : Random.Between(1, 5));
        List<KeyedRecord> records = backlog.Waiting[..backlog.Count];
        byte[] batch =
            Encode(records, new RecordBatchOptions { ProducerId = backlog.ProducerId.Value, ProducerEpoch = 0, BaseSequence = backlog.Sequence });
        AppendResult result = await Link.Connection.CallAsync(b => Requests.AppendAsync(b, new(topic.Id, partition), batch, Acks.All), Timeout);
        World.Kernel.Trace.Add(Name, $"{records[0].Number} and {records.Count - 1} more to {partition}: {result.Error} {result.BaseOffset}");
        if (!isPrompt && Random.Chance(0.1))
        {
            // The response is lost.
            await PauseAsync(TimeSpan.FromSeconds(1), Timeout);
            return;
        }
        if (result.Error.IsRetriable() || result.Error is BrokerErrorCode.UnknownPartition or BrokerErrorCode.UnknownTopic)
        {
            return;
        }
        if (result.Error != BrokerErrorCode.None && (isPrompt || result.Error != BrokerErrorCode.KeyMoved))
        {
            throw new InvariantException($"{Name} was refused by partition {partition}: {result.Message}");
        }
        foreach ((int index, KeyedRecord record) in records.Index())
        {
            record.IsRefused = result.Error == BrokerErrorCode.KeyMoved;
            record.Acknowledged = record.IsRefused ? null : (partition, result.BaseOffset + index, World.Kernel.Now);
        }
        backlog.Waiting.RemoveRange(0, backlog.Count);
        (backlog.Sequence, backlog.Count) = (backlog.Sequence + backlog.Count, 0);
        if (result.Error == BrokerErrorCode.KeyMoved)
        {
            // The server ends the connection, and the client takes a new epoch.
            (backlog.ProducerId, backlog.Sequence, _refreshAt) = (null, 0, TimeSpan.Zero);
        }
    }

    public static byte[] Encode(IEnumerable<KeyedRecord> records, RecordBatchOptions options)
    {
        using RecordBatchBuilder builder = new();
        foreach (KeyedRecord record in records)
        {
            builder.Add(0, record.KeyBytes, record.Value);
        }
        return builder.Build(options).ToArray();
    }

    private sealed class Backlog
    {
        public List<KeyedRecord> Waiting { get; } = [];

        /// <summary>The records of the batch that is sent until it has an outcome.</summary>
        public int Count { get; set; }

        public long? ProducerId { get; set; }

        public int Sequence { get; set; }
    }
}
