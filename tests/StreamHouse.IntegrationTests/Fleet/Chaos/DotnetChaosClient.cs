using StreamHouse.Client;
using StreamHouse.IntegrationTests.Audits;

namespace StreamHouse.IntegrationTests.Fleet.Chaos;

/// <summary>The .NET client. It gets only addresses and the name of its group.</summary>
internal sealed class DotnetChaosClient : IChaosClient
{
    private readonly StreamHouseClient _client;
    private readonly Producer _producer;

    public DotnetChaosClient(IEnumerable<FleetNode> servers)
    {
        _client = new StreamHouseClient(new StreamHouseClientOptions { Addresses = [.. servers.Select(s => s.Grpc)] });
        _producer = _client.CreateProducer();
    }

    public bool IsIdempotent => true;

    public async Task<long> SendAsync(AuditPartition at, AuditRecord record) =>
        (await _producer.SendAsync(at.Topic, record.Key(), record.Value(), record.Headers(), partition: at.Partition)).Offset;

    public async Task ReadAsync(string topic, Action<int, long, AuditRecord> take, CancellationToken stop)
    {
        await using Consumer consumer = _client.CreateConsumer(new ConsumerOptions { Group = topic });
        consumer.Subscribe([topic]);
        await foreach (ConsumedRecord record in consumer.WithCancellation(stop))
        {
            take(record.Partition, record.Offset, AuditRecord.Identify(record));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _producer.DisposeAsync();
        await _client.DisposeAsync();
    }
}
