using StreamHouse.Client;
using StreamHouse.Testing;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Client.Schemas;

/// <summary>A real server with the topic orders, and some schemas.</summary>
public abstract class RegistryRig : IAsyncLifetime
{
    protected const string Id = """{"name":"id","type":"int"}""", Note = """{"name":"note","type":"string","default":"none"}""";

    private readonly CancellationTokenSource _patience = new(Eventually.Limit);

    protected TestServer Server { get; private set; } = null!;

    protected StreamHouseClient Client { get; private set; } = null!;

    protected SchemaAdmin Registry => Client.Schemas;

    protected CancellationToken Ct => _patience.Token;

    public async ValueTask InitializeAsync()
    {
        Server = await TestServer.StartAsync(new TestServerOptions { Topics = { ["orders"] = 1 } }, PacedClock.Instance, Ct);
        Client = new(PatientClient.Options(Server.GrpcAddress));
    }

    public virtual async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await Server.DisposeAsync();
        _patience.Dispose();
    }

    protected static SchemaDefinition Avro(string name, params string[] fields) =>
        new(SchemaType.Avro, $$"""{"type":"record","name":"{{name}}","fields":[{{string.Join(',', fields)}}]}""");

    /// <summary>Returns the bytes with an id below 256 before them.</summary>
    protected static byte[] Framed(int id, params byte[] payload) => [0, 0, 0, 0, checked((byte)id), .. payload];

    protected async Task<int> RegisterAsync(string subject, SchemaDefinition schema) =>
        (await Registry.RegisterAsync(subject, schema, ct: Ct)).Schema.Id;

    protected async Task<List<ConsumedRecord>> StoredAsync(string topic = "orders")
    {
        long end = (await Client.Admin.GetTopicAsync(topic, Ct)).Partitions.Sum(partition => partition.HighWatermark);
        await using Consumer consumer = Client.CreateConsumer();
        consumer.Assign(topic, ConsumerStart.Earliest);
        return await consumer.Take((int)end).ToListAsync(Ct);
    }
}
