using System.Globalization;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.Status;

/// <summary>The output of <c>streamctl top</c>. On a terminal, each screen replaces the one before. JSON has one line for each.</summary>
internal sealed class TopScreen(Terminal terminal, OutputFormat format)
{
    private static readonly string[] TrafficColumns = [">RECORDS IN/S", ">BYTES IN/S", ">RECORDS OUT/S", ">BYTES OUT/S"];

    /// <summary>The number of screens so far.</summary>
    public int Shown { get; private set; }

    public void Show(OverviewInfo overview, IReadOnlyList<TopicRateInfo> topics)
    {
        if (format == OutputFormat.Json)
        {
            WriteJson(overview, topics);
        }
        else
        {
            WriteText(overview, topics);
        }
        Shown++;
    }

    private static string Number(double? value) => value?.ToString("N0", CultureInfo.InvariantCulture) ?? "-";

    private static string Ms(TimeSpan? time) => time?.TotalMilliseconds.ToString("0.0 ms", CultureInfo.InvariantCulture) ?? "-";

    private static string[] Cells(TrafficInfo? traffic) => traffic is { } t
        ? [Number(t.RecordsIn), ByteText.Format(t.BytesIn), Number(t.RecordsOut), ByteText.Format(t.BytesOut)]
        : ["-", "-", "-", "-"];

    private static string StateOf(ServerOverview server) => server.PerSecond is null ? "silent" : server.State.ToString().ToLowerInvariant();

    private static object JsonOf(TrafficInfo? traffic) => new
    {
        RecordsInPerSecond = Rounded(traffic?.RecordsIn),
        BytesInPerSecond = Rounded(traffic?.BytesIn),
        RecordsOutPerSecond = Rounded(traffic?.RecordsOut),
        BytesOutPerSecond = Rounded(traffic?.BytesOut),
    };

    private static double? Rounded(double? value) => value is { } known ? Math.Round(known, 3) : null;

    private void WriteText(OverviewInfo overview, IReadOnlyList<TopicRateInfo> topics)
    {
        ActivityPoint now = overview.Now;
        string[] traffic = Cells(now.PerSecond);
        Output.BeginScreen(terminal, isFirst: Shown == 0);
        new Fields()
            .Add("time", TimeText.Format(now.Time.ToUnixTimeMilliseconds()))
            .Add("health", HealthCommand.Summarize(overview.Health))
            .Add("in", $"{traffic[0]} records/s, {traffic[1]}/s")
            .Add("out", $"{traffic[2]} records/s, {traffic[3]}/s")
            .Add("appends", $"p50 {Ms(now.P50)}, p99 {Ms(now.P99)}")
            .Add("lag", Number(now.Lag))
            .Write(terminal);
        WriteTable(
            ["SERVER", "STATE", ">LEADS", .. TrafficColumns], overview.Servers, s => [s.Id, StateOf(s), Number(s.Partitions), .. Cells(s.PerSecond)]);
        WriteTable(["TOPIC", .. TrafficColumns], topics, t => [t.Topic, .. Cells(t.PerSecond)]);
        WriteTable(["GROUP", ">LAG"], overview.LaggingGroups, g => [g.Group, Number(g.Lag)]);
    }

    private void WriteTable<T>(string[] columns, IReadOnlyList<T> rows, Func<T, string[]> cells)
    {
        if (rows.Count > 0)
        {
            Output.Text(terminal, "\n");
            Output.Table(terminal, columns, rows.Select(cells));
        }
    }

    private void WriteJson(OverviewInfo overview, IReadOnlyList<TopicRateInfo> topics)
    {
        ActivityPoint now = overview.Now;
        Output.JsonLine(terminal, JsonOutput.Join(new { now.Time, Health = overview.Health.State }, JsonOf(now.PerSecond), new
        {
            P50Ms = Rounded(now.P50?.TotalMilliseconds),
            P99Ms = Rounded(now.P99?.TotalMilliseconds),
            now.Lag,
            Servers = overview.Servers.Select(s => JsonOutput.Join(new { Agent = s.Id, State = StateOf(s), s.Partitions }, JsonOf(s.PerSecond))),
            Topics = topics.Select(t => JsonOutput.Join(new { t.Topic }, JsonOf(t.PerSecond))),
            Groups = overview.LaggingGroups,
        }));
    }
}
