using System.CommandLine;
using System.Globalization;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.Status;

/// <summary><c>streamctl status</c>.</summary>
internal static class StatusCommand
{
    public static Command Build(GlobalOptions globals, Terminal terminal)
    {
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "status",
            "Shows the state of a server: health, connections, consumer lag, storage",
            "streamctl status",
            "streamctl status --addr 10.0.0.7 --output json")
        {
            output,
        };
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            ServerStatus status = await client.Admin.GetStatusAsync(ct);
            if (parse.GetValue(output) == OutputFormat.Json)
            {
                WriteJson(terminal, status);
            }
            else
            {
                WriteText(terminal, status, status.IsReady ? null : await NodeTrouble.DescribeAsync(parse, terminal, ct));
            }
            return ExitCode.Success;
        });
        return command;
    }

    /// <summary>Describes the topics. A server of a fleet knows all topics, but counts only the partitions that it leads.</summary>
    public static string TopicsOf(ServerStatus status) =>
        $"{status.Topics}{(status.Mode == "distributed" ? ", leads" : " with")} {Plural.Of(status.Partitions, "partition")}";

    private static void WriteText(Terminal terminal, ServerStatus status, string? trouble)
    {
        Fields fields = new Fields()
            .Add("server", $"{status.Version}, {status.Kind ?? status.Mode}, up {TimeText.FormatDuration(status.Uptime)}")
            .Add("name", status.Name ?? status.NodeId)
            .Add("health", HealthOf(status))
            .Add("cluster id", status.ClusterId.ToString())
            .Add("topics", TopicsOf(status))
            .Add("groups", GroupsOf(status))
            .Add("objects", $"{ObjectsOf(status)}, stored in {PlaceOf(status)}");
        if (status.Objects is { LiveBytes: { } live, DeadBytes: { } dead, HeldBytes: { } held })
        {
            fields.Add("space", $"{ByteText.Format(live)} live, {ByteText.Format(dead)} dead, {ByteText.Format(held)} held until deletion");
        }
        fields.Add("memory", $"{ByteText.Format(status.TailBytes)} for records that are not yet in objects");
        if (status.DataDirectory.Length > 0 && status.Mode != "distributed")
        {
            fields.Add("node log", $"{ByteText.Format(status.NodeLogBytes)} reserved on disk, without spare files");
        }
        if (status.DataDirectory.Length > 0)
        {
            fields.Add("disk", $"{ByteText.Format(status.DiskFreeBytes)} free of {ByteText.Format(status.DiskBytes)} at {status.DataDirectory}");
        }
        foreach (ListenerInfo listener in status.Listeners)
        {
            fields.Add(listener.Protocol, $"{listener.Address}, {Plural.Of(listener.Connections, "connection")}");
        }
        foreach (string warning in trouble is null ? status.Warnings : [trouble, .. status.Warnings])
        {
            fields.Add("warning", warning);
        }
        fields.Write(terminal);
    }

    private static string PlaceOf(ServerStatus status) =>
        status.DataDirectory.Length > 0 && status.ObjectStore.Contains(status.DataDirectory, StringComparison.Ordinal)
            ? $"{status.ObjectStore} (a folder, because STREAMHOUSE_BUCKET is not set)" : status.ObjectStore;

    private static string HealthOf(ServerStatus status) =>
        status.Fault is not { } fault ? "ready" : status.IsReady ? $"degraded: {fault}" : $"NOT READY: {fault}";

    private static string GroupsOf(ServerStatus status) => status.Groups is not { } groups ? "unknown"
        : groups.Groups == 0 ? "none"
        : groups.SlowestGroup.Length == 0 ? $"{groups.Groups}, {(groups.IsPartial ? "lag unknown" : "no lag")}"
        : string.Create(
            CultureInfo.InvariantCulture,
            $"{groups.Groups}, lag {(groups.IsPartial ? "at least " : "")}{Plural.Of(groups.Lag, "record")}, "
            + $"most in {groups.SlowestGroup} ({groups.SlowestLag:N0})");

    private static string ObjectsOf(ServerStatus status) =>
        status.Objects is { } objects ? $"{ByteText.Format(objects.Bytes)} in {Plural.Of(objects.Objects, "object")}" : "unknown size";

    private static void WriteJson(Terminal terminal, ServerStatus status) => Output.Json(terminal, new
    {
        status.ClusterId, status.NodeId, status.Version, status.Mode, status.Name, status.Kind,
        UptimeMs = (long)status.Uptime.TotalMilliseconds,
        status.IsReady, status.Fault, status.Warnings, status.Topics, status.Partitions,
        Groups = JsonOf(status.Groups),
        Objects = JsonOf(status.Objects),
        status.TailBytes, status.NodeLogBytes, status.DiskFreeBytes, status.DiskBytes, status.DataDirectory, status.ObjectStore,
        Listeners = status.Listeners.ToDictionary(listener => listener.Protocol, listener => listener.Address),
        Connections = status.Listeners.ToDictionary(listener => listener.Protocol, listener => listener.Connections),
    });

    private static OrderedDictionary<string, object?> JsonOf(GroupUsage? usage) => usage is null
        ? []
        : JsonOutput.Join(
            new { Count = usage.Groups, usage.Lag, Slowest = usage.SlowestGroup.Length > 0 ? usage.SlowestGroup : null, usage.SlowestLag },
            usage.IsPartial ? new { Partial = true } : null);

    private static object JsonOf(ObjectUsage? usage) => usage switch
    {
        null => new { },
        { DeadBytes: null } or { HeldBytes: null } => new { Count = usage.Objects, usage.Bytes },
        _ => new { Count = usage.Objects, usage.Bytes, usage.LiveBytes, usage.DeadBytes, usage.HeldBytes },
    };
}
