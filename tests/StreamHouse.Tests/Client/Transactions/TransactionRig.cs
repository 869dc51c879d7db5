using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Client;
using StreamHouse.Client.Transport;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Rpc;
using StreamHouse.Tests.Security;

namespace StreamHouse.Tests.Client.Transactions;

/// <summary>The real client and the real engine, joined by gRPC. Tests can lose responses. The topics "in" and "out" have two partitions.</summary>
internal sealed class TransactionRig
{
    private static readonly RetryOptions Quick = new() { BackoffInitial = TimeSpan.FromMilliseconds(5), BackoffMax = TimeSpan.FromMilliseconds(50) };

    private readonly JumpingClock _clock = new();

    public EngineRig Engine { get; private set; } = null!;

    public GrpcTestServer Grpc { get; private set; } = null!;

    public StreamHouseClient Client { get; private set; } = null!;

    /// <summary>Selects the requests that the server serves, but whose responses are lost.</summary>
    public Func<object, bool> LosesResponse { get; set; } = _ => false;

    /// <summary>Whether the responses to batches are lost.</summary>
    public bool LosesAcknowledgements { get; set; }

    /// <summary>Whether a loss lasts beyond the delivery timeout.</summary>
    public bool AreLossesLong { get; set; }

    public static async Task<TransactionRig> StartAsync(TimeProvider? engineClock = null)
    {
        TransactionRig rig = new() { Engine = await EngineRig.StartAsync(clock: engineClock) };
        rig.Grpc = await GrpcTestServer.StartAsync(rig.Engine.Broker);
        string address = rig.Grpc.Address.ToString();
        FaultyTransport network = new(address) { AfterCall = (request, _) => rig.LoseIfSelected(request) };
        network.OnBatch = call => rig.LoseAsync(network.Inner.ProduceAsync(call));
        rig.Client = new StreamHouseClient(PatientClient.Options(address), network, rig._clock, Random.Shared, NullLoggerFactory.Instance);
        await rig.Client.Admin.CreateTopicAsync(new NewTopic("in") { Partitions = 2 }, Ct);
        await rig.Client.Admin.CreateTopicAsync(new NewTopic("out") { Partitions = 2 }, Ct);
        return rig;
    }

    public static async Task SendAsync(Producer producer, string value, string topic = "out", int partition = 0) =>
        await producer.SendAsync(topic, default, Encoding.UTF8.GetBytes(value), partition: partition, ct: Ct);

    /// <summary>Sends one record in a transaction of its own.</summary>
    public static async Task WriteAsync(Producer producer, string value, bool commits = true, string topic = "out")
    {
        await using ProducerTransaction transaction = await producer.BeginTransactionAsync(Ct);
        await SendAsync(producer, value, topic);
        await (commits ? transaction.CommitAsync(Ct) : transaction.AbortAsync(Ct));
    }

    public Producer Producer(string? id = "id", Func<ProducerOptions, ProducerOptions>? change = null) =>
        Client.CreateProducer((change ?? (o => o))(new ProducerOptions { TransactionalId = id, Retry = Quick }));

    public Consumer Member(bool autoCommit = false) => Client.CreateConsumer(new ConsumerOptions
    {
        Group = "g", Retry = Quick, Membership = new() { AutoCommit = autoCommit, AutoCommitInterval = TimeSpan.FromMilliseconds(20) },
    });

    /// <summary>Reads a partition of "out" up to its high watermark. That waits for open transactions.</summary>
    public async Task<List<string>> ReadAsync(int partition = 0)
    {
        long end = (await Client.Admin.ListOffsetsAsync("out", OffsetSpec.Latest, [partition], Ct))[0].Offset;
        List<string> values = [];
        await using Consumer consumer = Client.CreateConsumer();
        consumer.Assign("out", ConsumerStart.Earliest, [partition]);
        await using IAsyncEnumerator<ConsumedBatch> batches = consumer.ReadBatchesAsync(Ct).GetAsyncEnumerator(Ct);
        for (long next = 0; next < end && await batches.MoveNextAsync(); next = batches.Current.NextOffset)
        {
            foreach (ref readonly StreamHouse.Records.Record record in batches.Current)
            {
                values.Add(Encoding.UTF8.GetString(record.Value.Span));
            }
        }
        return values;
    }

    /// <summary>The offset of the group "g" in partition 0 of "in", or null.</summary>
    public async Task<long?> CommittedAsync() =>
        (await Client.Admin.FetchGroupOffsetsAsync("g", "in", Ct)).FirstOrDefault(o => o.Partition == 0)?.Offset;

    public async Task CloseAsync()
    {
        await Client.DisposeAsync();
        await Grpc.DisposeAsync();
        await Engine.DisposeAsync();
    }

    private void LoseIfSelected(object request)
    {
        if (LosesResponse(request))
        {
            throw Lose();
        }
    }

    private StreamHouseException Lose()
    {
        _clock.Advance(AreLossesLong ? new ProducerOptions().DeliveryTimeout : TimeSpan.Zero);
        return FaultyTransport.Lost();
    }

    private async Task<ProduceOutcome> LoseAsync(Task<ProduceOutcome> sent)
    {
        ProduceOutcome outcome = await sent;
        return LosesAcknowledgements ? new ProduceOutcome(Lose()) : outcome;
    }
}
