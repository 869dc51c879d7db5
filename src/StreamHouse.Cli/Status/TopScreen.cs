using System.Globalization;
using System.Text.Json;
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

    private static void WriteTraffic(Utf8JsonWriter json, TrafficInfo? traffic)
    {
        WriteNumber(json, "recordsInPerSecond", traffic?.RecordsIn);
        WriteNumber(json, "bytesInPerSecond", traffic?.BytesIn);
        WriteNumber(json, "recordsOutPerSecond", traffic?.RecordsOut);
        WriteNumber(json, "bytesOutPerSecond", traffic?.BytesOut);
    }

    private static void WriteNumber(Utf8JsonWriter json, string name, double? value)
    {
        if (value is { } known)
        {
            json.WriteNumber(name, Math.Round(known, 3));
        }
        else
        {
            json.WriteNull(name);
        }
    }

    private static void WriteList<T>(Utf8JsonWriter json, string name, IEnumerable<T> items, Action<T> writeFields)
    {
        json.WriteStartArray(name);
        foreach (T item in items)
        {
            json.WriteStartObject();
            writeFields(item);
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }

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
        using (Utf8JsonWriter json = new(terminal.Output, Output.JsonOptions))
        {
            json.WriteStartObject();
            json.WriteString("time", TimeText.Format(overview.Now.Time.ToUnixTimeMilliseconds()));
            json.WriteString("health", HealthCommand.NameOf(overview.Health.State));
            WriteTraffic(json, overview.Now.PerSecond);
            WriteNumber(json, "p50Ms", overview.Now.P50?.TotalMilliseconds);
            WriteNumber(json, "p99Ms", overview.Now.P99?.TotalMilliseconds);
            WriteNumber(json, "lag", overview.Now.Lag);
            WriteList(json, "servers", overview.Servers, server =>
            {
                json.WriteString("agent", server.Id);
                json.WriteString("state", StateOf(server));
                json.WriteNumber("partitions", server.Partitions);
                WriteTraffic(json, server.PerSecond);
            });
            WriteList(json, "topics", topics, topic =>
            {
                json.WriteString("topic", topic.Topic);
                WriteTraffic(json, topic.PerSecond);
            });
            WriteList(json, "groups", overview.LaggingGroups, group =>
            {
                json.WriteString("group", group.Group);
                json.WriteNumber("lag", group.Lag);
            });
            json.WriteEndObject();
        }
        Output.Text(terminal, "\n");
    }
}
