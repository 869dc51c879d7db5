using System.Text.RegularExpressions;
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
public sealed partial class MetricsDocumentationTests
{
    private static MatchCollection Rows => Row().Matches(File.ReadAllText(Repository.PathOf("docs/reference/metrics.md")));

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
        IEnumerable<string> exposed = collector.Collect().Where(f => !f.Name.StartsWith("streamhouse_dotnet_", StringComparison.Ordinal))
            .Select(f => $"{f.Name} is a {TypeOf(f.Kind)}")
            .Append($"{PrometheusWriter.DiscardedName} is a counter");

        Rows.Select(row => $"{row.Groups["name"]} is a {row.Groups["type"]}").ShouldBe(exposed, ignoreOrder: true);
    }

    [Fact]
    public void The_guide_lists_the_labels_of_the_latest_release()
    {
        string[] released =
        [
            .. Directory.GetFiles(Repository.PathOf("tests/releases"), "metrics.txt", SearchOption.AllDirectories).SelectMany(File.ReadLines)
                .Where(line => ReleasedLabel().IsMatch(line)),
        ];

        released.ShouldNotBeEmpty();
        released.Except(Rows.SelectMany(row => row.Groups["label"].Captures.Select(label => $"{row.Groups["name"]} has label {label}"))).ShouldBeEmpty();
    }

    private static string TypeOf(MetricKind kind) => kind switch
    {
        MetricKind.Counter or MetricKind.ObservedCounter => "counter",
        MetricKind.Histogram => "histogram",
        _ => "gauge",
    };

    [GeneratedRegex(@"^\| `(?<name>\w+)(?:[{,](?<label>\w+))*}?` \| (?<type>\w+) \| \S", RegexOptions.Multiline)]
    private static partial Regex Row();

    // The guide omits the runtime's metrics, and the label of a histogram's buckets.
    [GeneratedRegex(@"^streamhouse_(?!dotnet_)\w+ has label (?!le$)")]
    private static partial Regex ReleasedLabel();
}
