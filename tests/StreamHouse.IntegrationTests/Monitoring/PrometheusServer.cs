using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using StreamHouse.IntegrationTests.Guides;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Monitoring;

/// <summary>A real Prometheus with the project's alerts. Each minute in their windows and delays lasts two seconds.</summary>
internal sealed partial class PrometheusServer : IAsyncDisposable
{
    private const int SecondsPerMinute = 2;

    private readonly string _folder = Directory.CreateTempSubdirectory("streamhouse-prometheus-").FullName;
    private readonly HttpClient _http = new() { BaseAddress = new Uri($"http://127.0.0.1:{FreePorts.Next()}") };
    private readonly Process _process;

    public PrometheusServer(IEnumerable<Uri> servers)
    {
        RequiredTools.Require("prometheus");
        File.WriteAllText(
            Path.Combine(_folder, "alerts.yaml"),
            Minutes().Replace(File.ReadAllText(Rules), m => $"{int.Parse(m.Groups[1].Value, CultureInfo.InvariantCulture) * SecondsPerMinute}s")
                .Replace("offsets_age_seconds) > 300", $"offsets_age_seconds) > {5 * SecondsPerMinute}", StringComparison.Ordinal));
        File.WriteAllText(Path.Combine(_folder, "prometheus.yml"), $$"""
            global: { scrape_interval: 1s, evaluation_interval: 1s }
            rule_files: [alerts.yaml, '{{ShortNames}}']
            scrape_configs:
              - job_name: streamhouse
                static_configs: [{ targets: [{{string.Join(", ", servers.Select(s => $"'{s.Authority}'"))}}] }]
            """);
        string[] arguments =
            ["--config.file=prometheus.yml", "--storage.tsdb.path=data", $"--web.listen-address={_http.BaseAddress!.Authority}", "--log.level=error"];
        _process = Process.Start(new ProcessStartInfo("prometheus", arguments) { WorkingDirectory = _folder })!;
    }

    /// <summary>The path of the project's alerts.</summary>
    public static string Rules { get; } = Path.Combine(GuidePages.Root, "deploy/prometheus/alerts.yaml");

    /// <summary>The path of the recording rules for operators. Their windows keep their length.</summary>
    public static string ShortNames { get; } = Path.Combine(GuidePages.Root, "deploy/prometheus/short-names.yaml");

    /// <summary>Waits until a query has a result.</summary>
    /// <param name="query">The query.</param>
    /// <param name="meanwhile">Runs between two attempts.</param>
    public async Task UntilAsync(string query, Func<Task>? meanwhile = null)
    {
        string alerts = "";
        await Eventually.TrueAsync(HasResultAsync, query, () => $"Alerts: {alerts}");

        async Task<bool> HasResultAsync()
        {
            _process.HasExited.ShouldBeFalse();
            if ((await QueryAsync(query)).Count > 0)
            {
                return true;
            }
            alerts = (await QueryAsync("ALERTS")).ToJsonString();
            await (meanwhile?.Invoke() ?? Task.CompletedTask);
            return false;
        }
    }

    /// <summary>Waits until an alert fires, for one server if it is given. An alert that has just ended counts too.</summary>
    public Task UntilFiresAsync(string alert, Uri? server = null, Func<Task>? meanwhile = null) => UntilAsync(
        $"last_over_time(ALERTS{{alertname='StreamHouse{alert}',alertstate='firing',instance='{server?.Authority}'}}[30s])", meanwhile);

    /// <summary>Waits until no alert fires or is about to.</summary>
    public Task UntilSilentAsync() => UntilAsync("absent(ALERTS) and on () min(up) == 1");

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync(CancellationToken.None);
        _process.Dispose();
        _http.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [GeneratedRegex(@"\b(\d+)m\b")]
    private static partial Regex Minutes();

    private async Task<JsonArray> QueryAsync(string query)
    {
        try
        {
            string response = await _http.GetStringAsync($"/api/v1/query?query={Uri.EscapeDataString(query)}", Ct);
            return JsonNode.Parse(response)!["data"]!["result"]!.AsArray();
        }
        catch (HttpRequestException e)
        {
            ((int?)e.StatusCode is null or 503).ShouldBeTrue($"Prometheus refuses '{query}': {e.Message}");

            // Prometheus is still starting.
            return [];
        }
    }
}
