using StreamHouse.Client;
using StreamHouse.Raft;
using StreamHouse.Raft.Hosting.Logs;
using StreamHouse.Services.Budgets;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Scale;

[Full]
public sealed class IdlePartitionTests(ITestOutputHelper output)
{
    private const int Partitions = 400;
    private const int BytesMax = 8 << 10;

    // Arrays of this size are the buffers of pools, connections and logs.
    private const int BufferBytes = 4 << 10;

    // Only the Raft log of the metadata is this long. Its snapshots bound it.
    private const int MetadataEntries = 100;

    [Fact]
    public async Task An_idle_quorum_partition_takes_at_most_8_KiB_of_its_leader_and_of_its_followers()
    {
        MemoryBudget.Shares.Single(share => share.Name == "Topics:PartitionsMax").Weight.ShouldBe(BytesMax);

        // Retained batches would stay for half a minute. The periodic work must see each topic before it is measured.
        await using TestCluster cluster = TestSite.WithoutRetention
            .With("LocalUploads:FlushInterval=200ms", "Tail:RetainedBytesMax=0", "Balance:ReportInterval=1s", "Merging:Interval=10s")
            .CreateCluster(voters: 3);
        await cluster.FoundAsync(RecordDurability.Quorum);
        await using StreamHouseClient client = cluster.Connect("a");

        // The first topic lets the queues that all partitions share grow.
        await CreateAsync("first");
        await WriteAsync("first");
        await RealTime.PassAsync(TimeSpan.FromSeconds(6), Ct);
        Dictionary<string, long>[] before = Walk();

        await CreateAsync("second");
        await ShouldBecomeSmallAsync("new");
        await WriteAsync("second");
        await ShouldBecomeSmallAsync("written once");

        Dictionary<string, long>[] Walk() => Array.ConvertAll(cluster.Site.Seeds, node => HeapWalk.From(cluster[node], HasOwnLimit));

        async Task ShouldBecomeSmallAsync(string state)
        {
            // The periodic work must have seen the partitions, because it keeps something for each.
            await RealTime.PassAsync(TimeSpan.FromSeconds(6), Ct);
            Dictionary<string, long>[] after = await Eventually.ValueAsync(
                () => Task.FromResult(Walk()), after => Growth(after).Max() <= BytesMax, explain: after => Explain(after));
            output.WriteLine($"Bytes of a partition that is {state}, on its leader and its followers: {string.Join(", ", Growth(after))}");
        }

        long[] Growth(Dictionary<string, long>[] after) => [.. after.Zip(before, static (a, b) => (a.Values.Sum() - b.Values.Sum()) / Partitions)];

        string Explain(Dictionary<string, long>[] after) => string.Join(", ", Growth(after)) + string.Concat(after[0]
            .Select(field => (field.Key, Bytes: (field.Value - before[0].GetValueOrDefault(field.Key)) / Partitions))
            .OrderByDescending(field => field.Bytes).Take(40).Select(field => $"\n{field.Bytes} {field.Key}"));

        // Node a leads all partitions.
        async Task CreateAsync(string topic)
        {
            await client.Admin.CreateTopicAsync(new(topic) { Partitions = Partitions, Durability = RecordDurability.Quorum }, Ct);
            await Parallel.ForAsync(
                0, Partitions, new ParallelOptions { MaxDegreeOfParallelism = 50 },
                async (partition, ct) => await client.Admin.MovePartitionAsync(new(topic, partition), "a", ct));
            await Eventually.TrueAsync(async () => await client.Replicas.ListAsync(new(topic)).CountAsync(p => p.Leader == "a") == Partitions);
        }

        async Task WriteAsync(string topic)
        {
            await using Producer producer = client.CreateProducer(new() { DeliveryTimeout = Eventually.Limit });
            await Task.WhenAll(Enumerable.Range(0, Partitions).Select(p => producer.SendAsync(topic, default, "once"u8.ToArray(), partition: p).AsTask()));
        }
    }

    private static bool HasOwnLimit(object value) =>
        value is LogLines or byte[] { Length: >= BufferBytes } or Entry[] { Length: >= MetadataEntries } or LogRecord[] { Length: >= MetadataEntries };
}
