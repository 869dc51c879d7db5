using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Reading;
using StreamHouse.FrontEnds.Kafka;
using StreamHouse.Registry;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Security;
using StreamHouse.Storage.Caching;
using StreamHouse.Tests.Nodes;
using StreamHouse.Tests.Server;

namespace StreamHouse.Tests.Metrics;

/// <summary>Compares docs/reference/metrics.md with the metrics that the server exposes.</summary>
public sealed class MetricsDocumentationTests
{
    [Fact]
    public async Task The_guide_lists_exactly_the_servers_metrics()
    {
        using BrokerMetrics metrics = new();
        foreach (BrokerGauge gauge in Enum.GetValues<BrokerGauge>())
        {
            metrics.Observe(gauge, () => 1);
        }
        foreach (ObservedMetric metric in Enum.GetValues<ObservedMetric>())
        {
            metrics.Observe(metric, () => []);
        }
        metrics.ObserveGroups(_ => 1);
        _ = new KafkaMetrics(new FrontEndMetrics(metrics.Meter), TimeProvider.System);
        _ = new SecurityMetrics(metrics.Meter);
        _ = new NodeMetrics(metrics.Meter, new ScriptedNodes());
        _ = new DiskCacheMetrics(metrics.Meter, () => 0, 1, () => false);
        await using SchemaRegistry registry = new(store: null!, new(), isShared: false, metrics.Meter, TimeProvider.System);
        ColdRedirects.CreateCounter(metrics.Meter);
        ReplicaMetrics.Observe(metrics.Meter, () => [], 1);
        ServerTls.ObserveExpiry(metrics.Meter, []);
        using MetricsCollector collector = new(metrics);
        IEnumerable<string> rows = collector.Collect().Where(f => !f.Name.StartsWith("streamhouse_dotnet_", StringComparison.Ordinal))
            .Select(f => (f.Name, Type: TypeOf(f.Kind), f.Help))
            .Append((Name: PrometheusWriter.DiscardedName, Type: "counter", Help: PrometheusWriter.DiscardedHelp))
            .OrderBy(row => row.Name, StringComparer.Ordinal).Select(row => $"| `{row.Name}` | {row.Type} | {row.Help} |\n");

        string table = "| name | type | what |\n| --- | --- | --- |\n" + string.Concat(rows);

        File.ReadAllText(Repository.PathOf("docs/reference/metrics.md")).ShouldContain(table, Case.Sensitive);
    }

    private static string TypeOf(MetricKind kind) => kind switch
    {
        MetricKind.Counter or MetricKind.ObservedCounter => "counter",
        MetricKind.Histogram => "histogram",
        _ => "gauge",
    };
}
