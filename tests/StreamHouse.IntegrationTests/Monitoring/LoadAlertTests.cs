using StreamHouse.IntegrationTests.Http;
using StreamHouse.Tests.Metrics;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Monitoring;

/// <summary>A real Prometheus scrapes a server with a hot partition.</summary>
[Long("It waits for Prometheus's real intervals.")]
public sealed class LoadAlertTests : FolderTest
{
    [Fact]
    public async Task A_hot_partition_fires_until_its_producer_stops()
    {
        await using EmbeddedServer server = await TestSite.Busy.In(Folder)
            .With("Balance:ReportInterval=2s", "Balance:HotBytesPerSecond=1", "Balance:HotAfter=0s")
            .StartEmbeddedAsync();
        await using PrometheusServer prometheus = new([server.Http]);
        using HttpCalls http = new(server.Http);
        await http.CreateTopicAsync("orders");

        await prometheus.UntilFiresAsync("HotPartition", server.Http, ProduceAsync);

        await prometheus.UntilAsync("streamhouse_hot_partition_largest_key_ratio{topic='orders',partition='0'} == 1", ProduceAsync);
        (await PromTool.CheckAsync(await http.TextAsync("/metrics"))).ShouldBeEmpty();
        await prometheus.UntilAsync("absent(ALERTS{alertname='StreamHouseHotPartition'}) and on () streamhouse_partitions_hot == 0");

        Task ProduceAsync() => http.ProduceAsync("orders", """{"records":[{"key":"k","value":"a"}]}""");
    }
}
