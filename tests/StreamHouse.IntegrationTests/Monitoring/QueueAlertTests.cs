using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Http;
using StreamHouse.Tests.Metrics;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Monitoring;

[Long("It waits for Prometheus's real intervals.")]
public sealed class QueueAlertTests : FolderTest
{
    [Fact]
    public async Task A_failing_key_and_retention_fire_the_alerts()
    {
        await using EmbeddedServer server = await TestSite.Busy.In(Folder)
            .With("Queues:StateBytesMax=65536", "LocalUploads:FlushInterval=1s", "Lifecycle:RetentionInterval=1s").StartEmbeddedAsync();
        await using PrometheusServer prometheus = new([server.Http]);
        using HttpCalls http = new(server.Http);
        await http.CreateTopicAsync("orders");
        await http.ProduceAsync("orders", $$"""{"records":[{{string.Join(',', Enumerable.Repeat("""{"key":"k","value":"a"}""", 2000))}}]}""");
        await RunAsync("queue create orders q -c streamhouse.order=key -c errors.deadletterqueue.topic.name=missing");
        await prometheus.UntilAsync("streamhouse_queue_events_total{event='rejected'} == 0");

        await RunAsync("queue receive orders q --then reject");
        foreach (string alert in (string[])["QueueRecordsRejected", "QueueFull", "QueueLettersWait"])
        {
            await prometheus.UntilFiresAsync(alert);
        }
        await RunAsync("topic alter orders --config retention.ms=1");

        await prometheus.UntilFiresAsync("QueueRecordsExpired");
        (await PromTool.CheckAsync(await http.TextAsync("/metrics"))).ShouldBeEmpty();

        async Task RunAsync(string line) => (await CliRun.RunAsync(server.Grpc, line.Split(' '))).ExitCode.ShouldBe(0, line);
    }
}
