using Confluent.Kafka;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Cold;
using StreamHouse.IntegrationTests.Http;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using static StreamHouse.IntegrationTests.Cold.NumberedTopic;

namespace StreamHouse.IntegrationTests.Deploying;

/// <summary>
/// Plays the autoscalers of deploy/kubernetes against real processes. A busy machine cannot promise them a whole core each. So the load stays the
/// same, and the pods get a CPU limit that it exceeds, and later that of the files again.
/// </summary>
[Long("It starts a fleet of its own.")]
public sealed class AutoscalingTests(S3Gateway gateway)
{
    private const double SmallLimit = 0.002;

    [Fact]
    public async Task Agents_api_servers_and_cold_servers_grow_and_shrink_without_a_client_error()
    {
        await using Site site = await Site.CreateAsync(gateway);
        await using ScaledPods agents = new(site, "agent"), apis = new(site, "api"), colds = new(site, "cold");
        ScaledPods[] kinds = [agents, apis, colds];
        await ScaleToAsync(kinds, 1);
        ServerProcess api = apis.Pods[0];
        using HttpCalls http = new(api.Http);
        await http.UntilFailingAsync([]);
        await http.CreateTopicAsync(Name, Partitions, "object");
        using CancellationTokenSource stop = new();
        await using NumberedReader kafka = NumberedReader.OfLibrdkafka(api.Kafka), dotnet = NumberedReader.OfDotnet(api.Grpc.ToString());
        Task<long> producing = ProduceAsync(api, stop.Token);
        try
        {
            Array.ForEach(kinds, kind => kind.Limit(SmallLimit));
            await ScaleToAsync(kinds, 2);
            await Eventually.TrueAsync(async () => await MetricAsync(agents.Pods[1].Http, "append_records_total") > 0);

            // These consumers begin with old records, and stay on the cold servers while those shrink.
            await using NumberedReader lateKafka = NumberedReader.OfLibrdkafka(api.Kafka), lateDotnet = NumberedReader.OfDotnet(api.Grpc.ToString());
            await Eventually.TrueAsync(async () => (await Task.WhenAll(colds.Pods.Select(p => MetricAsync(p.Http, "read_records_total")))).Sum() > 0);
            Array.ForEach(kinds, kind => kind.Limit(null));
            await ScaleToAsync(kinds, 1);

            long read = kafka.Count;
            await Eventually.TrueAsync(() => kafka.Count > read + (5 * Partitions) || producing.IsCompleted);
            await stop.CancelAsync();
            long end = await producing;
            await Task.WhenAll(new[] { kafka, dotnet, lateKafka, lateDotnet }.Select(reader => reader.UntilAsync(end)));
        }
        finally
        {
            await stop.CancelAsync();
            await producing;
        }
    }

    private static Task ScaleToAsync(ScaledPods[] kinds, int pods) =>
        Task.WhenAll(kinds.Select(kind => Eventually.TrueAsync(async () => await SyncAsync(kind) == pods, $"{pods} pods")));

    // A real autoscaler has a period too. Scrapes without one would be most of the load.
    private static async Task<int> SyncAsync(ScaledPods kind)
    {
        int pods = await kind.ScaleAsync();
        await RealTime.PassAsync(TimeSpan.FromSeconds(0.5));
        return pods;
    }

    // The .NET client writes the first partition, and librdkafka the others. Returns the end of each partition.
    private static async Task<long> ProduceAsync(ServerProcess api, CancellationToken stop)
    {
        await using StreamHouseClient client = new(api.Grpc.ToString());
        await using Producer dotnet = client.CreateProducer();
        ProducerConfig config = new() { BootstrapServers = api.Kafka, EnableIdempotence = true, ReconnectBackoffMaxMs = 500 };
        using IProducer<byte[], byte[]> kafka = new ProducerBuilder<byte[], byte[]>(config).SetLogHandler((_, _) => { }).Build();
        using PeriodicTimer pace = new(TimeSpan.FromMilliseconds(200));
        long offset = 0;
        for (; !stop.IsCancellationRequested && await pace.WaitForNextTickAsync(CancellationToken.None); offset++)
        {
            Message<byte[], byte[]> message = new() { Value = ValueOf(offset) };
            await Task.WhenAll([
                dotnet.SendAsync(Name, default, message.Value, partition: 0, ct: CancellationToken.None).AsTask(),
                .. Enumerable.Range(1, Partitions - 1).Select(p => kafka.ProduceAsync(new Confluent.Kafka.TopicPartition(Name, p), message, default)),
            ]);
        }
        return offset;
    }
}
