using System.Globalization;
using StreamHouse.Client;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Storage.Files;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.KafkaListening;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Clusters;

/// <summary>Whole servers, whose consumers read an object from the page cache.</summary>
[Full]
public sealed class PinnedCopyTests
{
    private const string Metric = "streamhouse_page_cache_read_bytes_total ";
    private const string TailMetric = "streamhouse_tail_size_bytes ";
    private const string Topic = "large";

    private static readonly TestSite Site =
        TestSite.WithoutRetention.With("Tail:RetainedBytesMax=0", "Objects:WriteChunkBytes=65536", "LocalUploads:FlushInterval=100ms");
    private static readonly byte[] Batch = EngineRig.Batch([new string('v', 600_000)], timestamp: TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds());

    public PinnedCopyTests() => Assert.SkipWhen(PageCache.TryCreate(Path.GetTempPath()) is null, "This system cannot pin files.");

    [Fact]
    public async Task One_server_sends_its_object_from_the_page_cache()
    {
        await using EmbeddedServer server = await Site.StartEmbeddedAsync();
        await using StreamHouseClient client = new(new StreamHouseClientOptions { Addresses = [server.Endpoints.Grpc] });
        await client.Admin.CreateTopicAsync(new(Topic) { Partitions = 1 });
        using RawClient kafka = await RawClient.ConnectAsync(System.Net.IPEndPoint.Parse(server.Kafka));

        await WriteUntilPinnedAsync(kafka, server.Endpoints.Http);
    }

    [Fact]
    public async Task Node_sends_its_own_copy_from_the_page_cache_and_another_one_after_damage()
    {
        await using TestCluster cluster = Site.CreateCluster(voters: 3);
        await cluster.FoundAsync();
        await using StreamHouseClient client = cluster.Connect("a");
        await client.Admin.CreateTopicAsync(new(Topic) { Partitions = 1 });
        string leader = await WriteAsync(cluster);
        using RawClient kafka = await RawClient.ConnectAsync(System.Net.IPEndPoint.Parse(cluster[leader].Endpoints.Kafka));
        long offset = await WriteUntilPinnedAsync(kafka, cluster[leader].Endpoints.Http);

        FileInfo copy = new DirectoryInfo(cluster.Site.PathOf(leader)).GetFiles("*.seg", SearchOption.AllDirectories).MaxBy(file => file.LastWriteTimeUtc)!;
        await using (FileStream file = copy.Open(FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
        {
            file.Position = 300_000;
            file.WriteByte(0);
        }

        await Eventually.TrueAsync(() => TryReadAsync(kafka, offset));
    }

    private static async Task<string> WriteAsync(TestCluster cluster)
    {
        int attempts = 0;
        string name = "";
        await Eventually.TrueAsync(async () =>
        {
            name = $"{(char)('a' + (attempts++ % 3))}";
            using RawClient kafka = await RawClient.ConnectAsync(System.Net.IPEndPoint.Parse(cluster[name].Endpoints.Kafka));
            return (await kafka.ProduceAsync(Topic, Batch)).ErrorCode == KafkaErrorCode.None;
        });
        return name;
    }

    private static async Task<long> WriteUntilPinnedAsync(RawClient kafka, string address)
    {
        using HttpClient http = new() { BaseAddress = new Uri(address) };
        long offset = 0;

        // An object is cached only after a consumer has read an earlier one.
        await Eventually.TrueAsync(async () =>
        {
            ProduceResponse.Partition written = await kafka.ProduceAsync(Topic, Batch);
            written.ErrorCode.ShouldBe(KafkaErrorCode.None);
            offset = written.BaseOffset;
            await Eventually.TrueAsync(async () => await TryReadAsync(kafka, offset) && await ReadMetricAsync(http, TailMetric) == 0);
            await TryReadAsync(kafka, offset);
            return await ReadMetricAsync(http, Metric) > 0;
        });
        return offset;
    }

    private static async Task<double> ReadMetricAsync(HttpClient http, string name)
    {
        string line = (await http.GetStringAsync("/metrics", Ct)).Split('\n').Single(line => line.StartsWith(name, StringComparison.Ordinal));
        return double.Parse(line[name.Length..], CultureInfo.InvariantCulture);
    }

    // A response may be an error, but never has wrong bytes.
    private static async Task<bool> TryReadAsync(RawClient kafka, long offset)
    {
        FetchResponse.Partition read = (await kafka.FetchAsync(RawClient.FetchOf(Topic, offset))).Responses.Single().Partitions.Single();
        ReadOnlyMemory<byte> records = read.Records ?? default;
        (records.IsEmpty || records.Span[16..].SequenceEqual(Batch.AsSpan(16))).ShouldBeTrue();
        return !records.IsEmpty;
    }
}
