using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Client.Topics;

namespace StreamHouse.Cli.Cluster;

/// <summary>Writes partitions with their loads as text or JSON. Only the busiest partitions of each agent have a load.</summary>
internal sealed class PartitionOutput(Terminal terminal, OutputFormat format, LoadsInfo loads)
{
    private readonly Dictionary<TopicPartition, PartitionLoadInfo> _loads = loads.Partitions.ToDictionary(load => load.Partition);

    public void WriteAll(List<PartitionAssignment> assignments)
    {
        if (format == OutputFormat.Json)
        {
            WriteJson(assignments);
            return;
        }
        if (assignments.Count == 0)
        {
            terminal.Error.WriteLine("There are no such partitions.");
            return;
        }
        string[] columns = ["TOPIC", ">PARTITION", "STATE", "LEADER", "TARGET", "PINNED", "SINCE", ">LOAD", "REASON"];
        Output.Table(terminal, columns, assignments.Select(a => new[]
        {
            a.Partition.Topic, $"{a.Partition.Partition}", NameOf(a.State), a.Leader ?? "none", a.Target ?? "", a.PinnedTo ?? "",
            (a.MayBeOlder ? "before " : "") + TimeText.Format(a.Since),
            LoadOf(a) is { } load ? (load.IsHot ? "hot, " : "") + ByteText.FormatRate(load.BytesPerSecond) : "", a.Reason ?? "",
        }));
    }

    /// <summary>Writes those of the partitions that are hot, and says what helps each.</summary>
    public void WriteHot(List<PartitionAssignment> assignments)
    {
        List<PartitionAssignment> hot = [.. assignments.Where(a => LoadOf(a) is { IsHot: true }).OrderByDescending(a => LoadOf(a)!.BytesPerSecond)];
        if (format == OutputFormat.Json)
        {
            WriteJson(hot);
            return;
        }
        if (hot.Count == 0)
        {
            terminal.Error.WriteLine(
                loads.HotBytesPerSecond == 0 ? "Hot partitions are not detected. Start the servers with a rate in Balance:HotBytesPerSecond."
                : $"No such partition is hot. A hot one stays above {ByteText.FormatRate(loads.HotBytesPerSecond)}.");
            return;
        }
        List<PartitionLoadInfo> rows = hot.ConvertAll(a => LoadOf(a)!);
        Output.Table(terminal, ["TOPIC", ">PARTITION", "LEADER", ">LOAD", ">LARGEST KEY", "HOT SINCE"], hot.Zip(rows, (a, load) => new[]
        {
            a.Partition.Topic, $"{a.Partition.Partition}", a.Leader ?? "none", ByteText.FormatRate(load.BytesPerSecond),
            load.LargestKeyShare is { } share ? SplitTexts.Percent(share) : "unknown", TimeText.Format(load.HotSince!.Value),
        }));
        Output.Text(terminal, "\n");
        foreach (IGrouping<string, TopicPartition> advice in rows.GroupBy(SplitTexts.Advise, load => load.Partition))
        {
            Output.Line(terminal, $"{string.Join(", ", advice)}: {advice.Key}");
        }
        if (rows.Find(load => load is { HasDominantKey: false, LargestKeyShare: > 0 }) is { } spread)
        {
            Output.Line(terminal, $"Check a split with 'streamctl topic split {spread.Partition.Topic} --dry-run'.");
        }
    }

    private static string NameOf(AssignmentState state) => state.ToString().ToLowerInvariant();

    private PartitionLoadInfo? LoadOf(PartitionAssignment assignment) => _loads.GetValueOrDefault(assignment.Partition);

    private void WriteJson(List<PartitionAssignment> assignments) =>
        Output.Json(terminal, assignments.Select(assignment => JsonOutput.Join(assignment, JsonOf(LoadOf(assignment)))));

    private static object JsonOf(PartitionLoadInfo? load) =>
        new { load?.BytesPerSecond, Hot = load is { IsHot: true }, load?.HotSince, load?.LargestKeyShare };
}
