using System.Text;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Tests.Security;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Browsing;

/// <summary>One server with logins for all tests of browsing. Each test has its own topics.</summary>
public sealed class BrowsingRig : IAsyncLifetime
{
    private int _topics;

    public StreamHouseClient Admin { get; private set; } = null!;

    public RecordBrowser Records => Admin.Records;

    internal SecuredRig Server { get; private set; } = null!;

    public static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);

    public static string? Text(ReadOnlyMemory<byte>? bytes) => bytes is { } some ? Encoding.UTF8.GetString(some.Span) : null;

    public static async Task ShouldRefuseAsync(Task call, string words) =>
        (await Should.ThrowAsync<StreamHouseException>(call, words)).Message.ShouldContain(words);

    public async ValueTask InitializeAsync()
    {
        Server = await SecuredRig.StartAsync();
        // A page ends when its time is over.
        Server.Clock.Stop();
        Admin = Server.ClientOf("admin");
    }

    public ValueTask DisposeAsync() => Server.DisposeAsync();

    public async Task<string> NewTopicAsync(int partitions = 1, params (string, string)[] config) => (await Server.Engine.CreateTopicAsync(
        $"t{Interlocked.Increment(ref _topics)}", partitions, Durability.Local, [("retention.ms", "-1"), .. config])).Name;

    /// <summary>Creates a topic with one record for each value.</summary>
    public async Task<string> TopicWithAsync(params byte[]?[] values)
    {
        string topic = await NewTopicAsync(1, ("max.message.bytes", "60000000"));
        await AppendAsync(topic, 0, values.Select(value => new TestRecord(value)));
        return topic;
    }

    /// <summary>Appends one batch.</summary>
    public async Task AppendAsync(string topic, int partition, IEnumerable<TestRecord> records, CompressionCodec codec = CompressionCodec.None)
    {
        byte[] batch = TestBatch.Of(records, new() { Codec = codec });
        Contracts.Partitions.AppendResult result = await Server.Engine.Append(Server.Engine.Broker.Topics.Find(topic)!, batch, partition);
        result.Error.ShouldBe(BrokerErrorCode.None, result.Message);
    }

    public async Task<List<BrowsedRecord>> FindAsync(RecordQuery query) =>
        await Records.SearchAsync(query).SelectMany(page => page.Records).ToListAsync();

    public async Task<long[]> OffsetsAsync(RecordQuery query) => [.. (await FindAsync(query)).Select(record => record.Position.Offset)];

    public Task<List<BrowsedRecord>> AllAsync(string topic, ValueDecoding decoding = ValueDecoding.Automatic) =>
        FindAsync(new RecordQuery(topic) { Order = RecordOrder.Oldest, Decoding = decoding });
}

[CollectionDefinition]
public sealed class BrowsingTests : ICollectionFixture<BrowsingRig>;
