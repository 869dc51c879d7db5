using System.Diagnostics;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Audits;

/// <summary>
/// 10,000 partitions on one server: memory, object count and the times to create them and to restart stay within bounds. A kill loses nothing.
/// </summary>
[Collection(AuditSuite.Name)]
public sealed class ManyPartitionsTests(ITestOutputHelper output)
{
    private const int Partitions = 10_000;

    [Fact]
    [Long("It keeps both cores busy for long.")]
    public async Task Ten_thousand_partitions_take_little_memory_and_few_objects()
    {
        using TempFolder folder = new();
        await using (ServerProcess first = await TestSite.Quiet.In(folder.Path).StartProcessAsync())
        {
            await ProduceAsync(first);
            await first.KillAsync();
        }
        await (Tier.IsLong ? ShouldStartSoonAsync(folder.Path) : Task.CompletedTask);
        await using ServerProcess second = await TestSite.Busy.In(folder.Path).With("LocalUploads:FlushInterval=1s").StartProcessAsync();
        await ReadAsync(second);
        await TieredAsync(second);
        ServerMemory.PeakBytes(second.Id).ShouldBeLessThan(1L << 30);
    }

    // The best of three starts counts, because a busy machine can delay one.
    private async Task ShouldStartSoonAsync(string folder)
    {
        TimeSpan limit = TimeSpan.FromSeconds(5);
        TimeSpan ready = TimeSpan.MaxValue;
        for (int i = 0; i < 3 && ready >= limit; i++)
        {
            long began = Stopwatch.GetTimestamp();
            await using ServerProcess server = await TestSite.Quiet.In(folder).StartProcessAsync();
            ready = Print("ready again after SIGKILL", began);
            await server.KillAsync();
        }
        ready.ShouldBeLessThan(limit);
    }

    private async Task ProduceAsync(ServerProcess server)
    {
        await using StreamHouseClient client = new(new StreamHouseClientOptions { Addresses = [server.Grpc.ToString()], CallTimeout = TimeSpan.FromMinutes(2) });
        long began = Stopwatch.GetTimestamp();
        await client.Admin.CreateTopicAsync(new NewTopic("many") { Partitions = Partitions });
        Print($"{Partitions} partitions created", began).ShouldBeLessInLongRun(TimeSpan.FromSeconds(10));

        began = Stopwatch.GetTimestamp();
        await using Producer producer = client.CreateProducer();
        Task<RecordMetadata>[] sends = [.. Enumerable.Range(0, Partitions).Select(p =>
            producer.SendAsync("many", default, BitConverter.GetBytes(p), partition: p).AsTask())];
        (await Task.WhenAll(sends)).ShouldAllBe(m => m.Offset == 0 && m.Durability == RecordDurability.Local);
        Print("one record to each acknowledged", began);
        long resident = ServerMemory.PeakBytes(server.Id);
        output.WriteLine($"largest resident memory: {resident >> 20} MiB");
        resident.ShouldBeLessThan(1L << 30);
    }

    private async Task ReadAsync(ServerProcess server)
    {
        await using StreamHouseClient client = new(server.Grpc.ToString());
        await using Consumer consumer = client.CreateConsumer();
        long began = Stopwatch.GetTimestamp();
        consumer.Assign("many", ConsumerStart.Earliest);
        HashSet<int> found = [];
        using CancellationTokenSource limit = new(Eventually.Limit);
        await foreach (ConsumedRecord record in consumer.WithCancellation(limit.Token))
        {
            record.Offset.ShouldBe(0);
            BitConverter.ToInt32(record.Value!.Value.Span).ShouldBe(record.Partition);
            found.Add(record.Partition).ShouldBeTrue();
            if (found.Count == Partitions)
            {
                break;
            }
        }
        Print("all read", began);
    }

    private async Task TieredAsync(ServerProcess server)
    {
        await using StreamHouseClient client = new(server.Grpc.ToString());
        List<SegmentInfo> slices =
            await Eventually.ValueAsync(() => client.Admin.ListSegmentsAsync("many").ToListAsync().AsTask(), all => all.Count >= Partitions);
        int objects = slices.Select(s => s.ObjectKey).Distinct().Count();
        output.WriteLine($"{slices.Count} slices in {objects} objects; largest resident memory after restart: {ServerMemory.PeakBytes(server.Id) >> 20} MiB");
        slices.Count.ShouldBe(Partitions);
        objects.ShouldBeLessThanOrEqualTo(3);
    }

    private TimeSpan Print(string what, long began)
    {
        TimeSpan taken = Stopwatch.GetElapsedTime(began);
        output.WriteLine($"{what}: {taken.TotalSeconds:F2} s");
        return taken;
    }
}
