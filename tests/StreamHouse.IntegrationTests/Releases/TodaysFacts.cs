using Microsoft.CodeAnalysis;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Reading;
using StreamHouse.FrontEnds.Kafka;
using StreamHouse.IntegrationTests.Guides;
using StreamHouse.ReleaseGuard.Promises;
using StreamHouse.ReleaseGuard.Running;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Security;
using StreamHouse.Storage.Caching;
using StreamHouse.Tests.Nodes;

namespace StreamHouse.IntegrationTests.Releases;

/// <summary>Reads the facts of a baseline from today's programs. Each program runs once, when a test first needs it.</summary>
public sealed class TodaysFacts
{
    private readonly Lazy<Task<ProbeResults>> _probed = new(() => Probes.RunAsync(Versions.Today));
    private readonly Lazy<Task<IReadOnlyList<string>>> _commands = new(() => CommandLines.ReadAsync(Versions.Today));
    private readonly Lazy<Task<CommandResult>> _settings = new(() => Command.RunAsync(Versions.Today.Server, ["--settings"]));
    private readonly Lazy<Task<IReadOnlyList<string>>> _protos = new(() => Protos.ReadAsync(GuidePages.Root));
    private readonly Lazy<string[]> _api = new(() => [.. PublicApi.Read([.. Libraries, AspirePackage("Client"), AspirePackage("Hosting")])]);

    private static IReadOnlyList<MetadataReference> Libraries { get; } = Assemblies.In(AppContext.BaseDirectory);

    public Task<ProbeResults> Probed => _probed.Value;

    public static IEnumerable<string> OfMetrics(string page, IReadOnlyList<(string Name, string Type)> declared) =>
        MetricNames.Read(page, declared).Concat(MetricNames.UnknownLabels(page, declared));

    /// <summary>Returns the server's instruments, including those that only a fleet, a cluster or TLS uses.</summary>
    public static IReadOnlyList<(string Name, string Type)> DeclareMetrics()
    {
        using BrokerMetrics metrics = new();
        Array.ForEach(Enum.GetValues<BrokerGauge>(), gauge => metrics.Observe(gauge, () => 1));
        Array.ForEach(Enum.GetValues<ObservedMetric>(), metric => metrics.Observe(metric, () => []));
        metrics.ObserveGroups(_ => 1);
        _ = new KafkaMetrics(new FrontEndMetrics(metrics.Meter), TimeProvider.System);
        _ = new SecurityMetrics(metrics.Meter);
        _ = new NodeMetrics(metrics.Meter, new ScriptedNodes());
        _ = new DiskCacheMetrics(metrics.Meter, () => 0, 1, () => false);
        ColdRedirects.CreateCounter(metrics.Meter);
        ReplicaMetrics.Observe(metrics.Meter, () => [], 1);
        ServerTls.ObserveExpiry(metrics.Meter, []);
        using MetricsCollector collector = new(metrics);
        return
        [
            .. collector.Collect().SelectMany(family => new[] { (family.Name, family.Kind), family.Alias ?? (family.Name, family.Kind) })
                .Select(metric => (metric.Name, PrometheusWriter.TypeOf(metric.Kind))),
        ];
    }

    public async Task<string> ListSettingsAsync() => (await _settings.Value).Succeeded();

    public async Task<IEnumerable<string>> ReadAsync(string kind) => kind switch
    {
        "api" => _api.Value,
        "protos" => await _protos.Value,
        "openapi" => new OpenApi((await Probed).OpenApi).Read(),
        "settings" => Settings.Read(await ListSettingsAsync()),
        "commands" => await _commands.Value,
        "answers" => (await Probed).Answers.Concat((await Probed).Unknown),
        "exit-codes" => ExitCodes.Read(GuidePages.Root),
        "metrics" => OfMetrics((await Probed).MetricsPage, DeclareMetrics()),
        _ => throw new ArgumentOutOfRangeException(nameof(kind), kind, "Not a kind of promise."),
    };

    // This project cannot refer to them, because Aspire needs an older KubernetesClient.
    private static PortableExecutableReference AspirePackage(string part)
    {
        DirectoryInfo configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!;
        string name = $"StreamHouse.Aspire.{part}";
        return MetadataReference.CreateFromFile(Path.Combine(GuidePages.Root, "src", name, "bin", configuration.Name, "net11.0", $"{name}.dll"));
    }
}
