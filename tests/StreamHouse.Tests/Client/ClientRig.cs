using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Client;
using StreamHouse.Client.Transport;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.Metadata;
using StreamHouse.Testing.Resources;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.NodeLogs;
using Messages = StreamHouse.Rpc.V1;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Tests.Client;

/// <summary>The client and the real engine in memory, on one thread and in virtual time. The engine has the topic orders.</summary>
public abstract class ClientRig
{
    internal const string Topic = "orders";

    private static readonly BrokerOptions Options = EngineRig.Options with
    {
        Groups = new() { InitialRebalanceDelay = TimeSpan.Zero },
        Splits = new() { QuietTime = TimeSpan.FromMilliseconds(10) },
    };

    private BrokerPorts _ports = null!;

    internal VirtualTime Time { get; } = new();

    internal LocalBroker Broker { get; private set; } = null!;

    internal FaultyTransport Network { get; private set; } = null!;

    internal TopicId TopicId => Broker.Topics.Find(Topic)!.Id;

    /// <summary>The producer of <see cref="Send"/>.</summary>
    internal Producer Producer { get => field ??= NewProducer(); set; }

    /// <summary>Whether batches wait in <see cref="Held"/> instead of going to the engine.</summary>
    internal bool Holds { get; set; }

    internal List<SentBatch> Held { get; } = [];

    internal List<SentBatch> Sent { get; } = [];

    // The rig awaits value tasks, because AsTask would complete them on a thread of the pool.
    internal static async Task<RecordMetadata> SendAsync(Producer producer, string value, int? partition = 0, string topic = Topic) =>
        await producer.SendAsync(topic, default, Encoding.UTF8.GetBytes(value), partition: partition);

    internal static async Task EnqueueAsync(Producer producer, string value, int? partition = null, string topic = Topic) =>
        await producer.EnqueueAsync(topic, default, Encoding.UTF8.GetBytes(value), partition: partition);

    internal static async Task<List<ConsumedRecord>> ReadAsync(Consumer consumer, int count, CancellationToken ct = default)
    {
        List<ConsumedRecord> read = [];
        await foreach (ConsumedRecord record in consumer.WithCancellation(ct))
        {
            read.Add(record);
            if (read.Count == count)
            {
                break;
            }
        }
        return read;
    }

    internal void Run(Action test) => Run(partitions: 1, test);

    /// <summary>Starts the engine and runs a test. The engine needs no stop, because its clock stands still afterwards.</summary>
    internal void Run(int partitions, Action test) => Time.Run(() =>
    {
        using BrokerMetrics metrics = new();
        SqlMetadataStore metadata = Time.Await(SqlMetadataStore.OpenInMemoryAsync(Time, CancellationToken.None));
        SteppedLogDevice log = new() { RunsAtOnce = true };
        _ports = new(metadata, new MemoryObjectStore(Time), log, Time, new SystemRandomSource(), metrics, NullLoggerFactory.Instance);
        Network = new(StartEngine()) { OnBatch = Receive };
        CreateTopic(partitions);
        test();
        Time.Settle();

        // A client that let the server choose where to begin could skip records after a broken stream.
        Network.Requests.OfType<Messages.SubscribeRequest>().SelectMany(request => request.Partitions)
            .ShouldAllBe(partition => partition.Start.Kind == Messages.StartPosition.Types.Kind.Offset);
        Time.Await(metadata.DisposeAsync().AsTask());
    });

    internal void RestartEngine()
    {
        Time.Await(Broker.StopAsync(CancellationToken.None));
        Network.Inner = StartEngine();
        Network.BreakSubscriptions();
    }

    internal void CreateTopic(int partitions, string name = Topic) =>
        Time.Await(Broker.TopicAdmin.CreateAsync(name, partitions, Durability.Local, TopicConfig.Default, CancellationToken.None));

    internal void GrowTopic(int partitions) => Time.Await(Broker.TopicAdmin.AddPartitionsAsync(TopicId, partitions, CancellationToken.None));

    internal void DeleteTopic() => Time.Await(Broker.TopicAdmin.DeleteAsync(TopicId, CancellationToken.None));

    /// <summary>Appends batches with these numbers of records. The value of a record is "partition-offset".</summary>
    internal void Append(int partition, params int[] counts)
    {
        foreach (int count in counts)
        {
            string[] values = [.. Enumerable.Range((int)EndOf(partition), count).Select(offset => $"{partition}-{offset}")];
            AppendBatch(EngineRig.Batch(values, timestamp: Time.Now.ToUnixTimeMilliseconds()), partition);
        }
    }

    internal void AppendBatch(byte[] batch, int partition = 0, string topic = Topic) =>
        Time.Await(Network.Inner.ProduceAsync(new(topic, partition, Messages.Acks.All, batch, Eventually.Limit))).Error.ShouldBeNull();

    internal long EndOf(int partition) => Broker.Partitions.Describe(new TopicPartition(TopicId, partition)).HighWatermark;

    /// <summary>The values of a partition's records in the engine.</summary>
    internal string[] Stored(int partition = 0)
    {
        List<string> records = [];
        while (records.Count < EndOf(partition))
        {
            FetchRequest request = new([new(new(TopicId, partition), records.Count, 1 << 20)], 1, 1 << 20, TimeSpan.Zero);
            using FetchResult result = Time.Await(FetchAsync(request));
            result.Partitions[0].Bytes.ShouldBePositive(result.Partitions[0].Message);
            EngineRig.Decode(result.Partitions[0], records.Count, records);
        }
        return [.. records.Select(record => record.Split(':', 2)[1])];
    }

    internal long? Committed(string group, int partition = 0) =>
        Time.Await(NewAdmin(Network.Inner).FetchGroupOffsetsAsync(group, Topic)).SingleOrDefault(offset => offset.Partition == partition)?.Offset;

    internal Admin NewAdmin(IClientTransport? transport = null) =>
        new(new RetryingCaller(transport ?? Network, new RetryOptions(), TimeSpan.FromSeconds(15), Time, new Random(1)));

    internal Consumer NewConsumer(ConsumerOptions? options = null, IClientTransport? transport = null) =>
        new(transport ?? Network, NewAdmin(transport), options ?? new(), Time, new Random(1), NullLogger.Instance);

    internal Producer NewProducer(ProducerOptions? options = null, IClientTransport? transport = null, TimeProvider? clock = null, int seed = 1) =>
        new(transport ?? Network, new("cluster", NullLogger.Instance, Time), options ?? new(), clock ?? Time, new Random(seed), NullLogger.Instance);

    internal List<ConsumedRecord> Read(Consumer consumer, int count) => Time.Await(ReadAsync(consumer, count), secondsMax: 60);

    internal async Task<RecordMetadata> Send(string value, string? key = null, int? partition = null, CancellationToken ct = default) =>
        await Producer.SendAsync(
            Topic, key is null ? null : Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value), partition: partition, ct: ct);

    /// <summary>Starts a producer that has looked up the topic, so that it accepts records at once. Then holds all batches.</summary>
    internal void Warm(ProducerOptions? options = null)
    {
        Producer = NewProducer(options);
        Time.Await(Send("warm", partition: 0));
        Sent.Clear();
        Holds = true;
    }

    internal void AcceptOldest()
    {
        Held[0].Accept();
        Time.Settle();
    }

    internal void AcceptHeld()
    {
        while (Held.Count > 0)
        {
            AcceptOldest();
        }
    }

    private async Task<FetchResult> FetchAsync(FetchRequest request) => await Broker.Partitions.FetchAsync(request, CancellationToken.None);

    private EngineTransport StartEngine()
    {
        Broker = Time.Await(LocalBroker.StartAsync(_ports, Options, CancellationToken.None));
        return new(Broker, Time);
    }

    private Task<ProduceOutcome> Receive(ProduceCall call)
    {
        SentBatch batch = new(this, call);
        Sent.Add(batch);
        if (!Holds)
        {
            return Network.Inner.ProduceAsync(call);
        }
        Held.Add(batch);
        return batch.Answer;
    }
}
