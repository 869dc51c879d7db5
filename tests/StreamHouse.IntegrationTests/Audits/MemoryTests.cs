using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Http;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Audits;

/// <summary>A real server gives memory and descriptors back.</summary>
public sealed class MemoryTests(ITestOutputHelper output)
{
    private const long Mebibyte = 1 << 20;

    [Fact]
    public async Task Tail_and_cache_keep_their_limits_under_load_and_the_tail_empties_after_it()
    {
        const int Records = 1500;
        const long Limit = 16 * Mebibyte, BatchBytesMax = 2 * Mebibyte;
        await using EmbeddedServer server = await TestSite.Quiet
            .With($"Tail:UntieredBytesMax={Limit}", $"SegmentCache:BytesMax={Limit}", "LocalUploads:FlushInterval=1s").StartEmbeddedAsync();
        using HttpCalls http = new(server.Http);
        await Traffic.CreateAsync(server, "a");

        Task load = ProduceAsync(server, "a", Records, valueBytes: 100_000);
        await Eventually.TrueAsync(async () =>
        {
            (await http.MetricAsync("streamhouse_tail_size_bytes")).ShouldBeLessThanOrEqualTo(Limit + BatchBytesMax);
            return load.IsCompleted;
        });
        await load;
        await ConsumeAsync(server, "a", Records);

        await http.UntilMetricAsync("streamhouse_tail_size_bytes", bytes => bytes == 0);
        await http.UntilMetricAsync("streamhouse_segment_cache_size_bytes", bytes => bytes <= Limit);
    }

    [Fact]
    [Long("It keeps both cores busy for long.")]
    public async Task Deleted_topics_and_closed_connections_leave_no_partition_tail_or_descriptor()
    {
        await using ServerProcess server = await TestSite.Quiet.With("LocalUploads:FlushInterval=200ms").StartProcessAsync();
        using HttpCalls http = new(server.Http);
        await ChurnAndEmptyAsync();
        int descriptors = Descriptors(server);

        await ChurnAndEmptyAsync();

        // A log file may be in preparation.
        await Eventually.ValueAsync(() => Task.FromResult(Descriptors(server)), count => count <= descriptors + 3);

        async Task ChurnAndEmptyAsync()
        {
            await ChurnAsync(server, rounds: 8);
            await http.UntilMetricAsync("streamhouse_partitions", count => count == 0);
            await http.UntilMetricAsync("streamhouse_tail_size_bytes", bytes => bytes == 0);
        }
    }

    [Fact]
    [Long("The runtime decides the resident size.")]
    public async Task Memory_is_limited_under_load_and_comes_back_after_it()
    {
        const int Records = 12_000;
        await using ServerProcess server = await TestSite.Busy.StartProcessAsync();
        await Traffic.CreateAsync(server, "a");
        long began = Stopwatch.GetTimestamp();
        await ProduceAsync(server, "a", Records, valueBytes: 100_000);
        await ConsumeAsync(server, "a", Records);
        double seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;

        long peak = ServerMemory.PeakBytes(server.Id);
        output.WriteLine($"Peak {peak / Mebibyte} MiB; 1.2 GB written and read in {seconds:0.0} s.");
        peak.ShouldBeLessThan(400 * Mebibyte);
        long after = await ServerMemory.FallsBelowAsync(server.Id, 200 * Mebibyte);
        output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{after / Mebibyte} MiB afterwards"));
    }

    [Fact]
    [Long("The runtime decides the resident size.")]
    public async Task Deleted_topics_and_closed_connections_leave_nothing_behind()
    {
        const int Rounds = 50;
        await using ServerProcess server = await TestSite.Busy.With("LocalUploads:FlushInterval=200ms").StartProcessAsync();
        await ChurnAsync(server, Rounds);
        List<long> bytes = [await SettledBytesAsync(server)];
        int descriptors = Descriptors(server);

        // Caches, pools and compiled code grow during the first hundred rounds or so. A leak would grow in every stretch.
        do
        {
            await ChurnAsync(server, Rounds);
            bytes.Add(await SettledBytesAsync(server));
        }
        while (bytes[^1] - bytes[^2] > 4 * Mebibyte && bytes.Count < 6);

        string growth = $"{string.Join(", ", bytes.Select(b => b / Mebibyte))} MiB";
        output.WriteLine($"{growth}; {descriptors} descriptors before, {Descriptors(server)} after");
        (bytes[^1] - bytes[^2]).ShouldBeLessThanOrEqualTo(4 * Mebibyte, $"Memory grows with each {Rounds} rounds: {growth}");
        Descriptors(server).ShouldBeLessThanOrEqualTo(descriptors + 3, "a log file may be in preparation");
    }

    private static async Task ProduceAsync(IRunningServer server, string topic, int records, int valueBytes)
    {
        await using StreamHouseClient client = new(server.Grpc.ToString());
        await using Producer producer = client.CreateProducer();
        byte[] value = new byte[valueBytes];
        Queue<Task> pending = new();
        for (int i = 0; i < records; i++)
        {
            pending.Enqueue(producer.SendAsync(topic, default, value).AsTask());
            if (pending.Count > 200)
            {
                await pending.Dequeue();
            }
        }
        await Task.WhenAll(pending);
    }

    private static async Task ConsumeAsync(IRunningServer server, string topic, int records)
    {
        await using StreamHouseClient client = new(server.Grpc.ToString());
        await using Consumer consumer = client.CreateConsumer();
        consumer.Assign(topic, ConsumerStart.Earliest);
        await foreach (ConsumedRecord record in consumer)
        {
            if (record.Offset == records - 1)
            {
                break;
            }
        }
    }

    /// <summary>Each round creates topics, writes and reads them, opens idle connections to all ports, and removes everything.</summary>
    private static async Task ChurnAsync(ServerProcess server, int rounds)
    {
        IPEndPoint[] ports = [IPEndPoint.Parse(server.Kafka), IPEndPoint.Parse(server.Grpc.Authority), IPEndPoint.Parse(server.Http.Authority)];
        for (int round = 0; round < rounds; round++)
        {
            List<Socket> idle = [];
            await using StreamHouseClient client = new(server.Grpc.ToString());
            for (int i = 0; i < 5; i++)
            {
                foreach (IPEndPoint port in ports)
                {
                    Socket socket = new(SocketType.Stream, ProtocolType.Tcp);
                    idle.Add(socket);
                    await socket.ConnectAsync(port);
                }
                string topic = $"t{i}";
                await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 20 });
                await ProduceAsync(server, topic, 50, valueBytes: 1000);
            }
            await ConsumeAsync(server, "t0", 1);
            for (int i = 0; i < 5; i++)
            {
                await client.Admin.DeleteTopicAsync($"t{i}");
            }
            idle.ForEach(static socket => socket.Dispose());
        }
    }

    /// <summary>Waits until the memory no longer falls.</summary>
    private static async Task<long> SettledBytesAsync(ServerProcess server)
    {
        long least = ServerMemory.Bytes(server.Id);
        for (int unchanged = 0; unchanged < 12; unchanged++)
        {
            await RealTime.PassAsync(500);
            long bytes = ServerMemory.Bytes(server.Id);
            if (bytes < least - Mebibyte)
            {
                unchanged = 0;
            }
            least = Math.Min(least, bytes);
        }
        return least;
    }

    private static int Descriptors(ServerProcess server) => Directory.GetFileSystemEntries($"/proc/{server.Id}/fd").Length;
}
