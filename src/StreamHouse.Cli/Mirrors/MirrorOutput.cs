using System.Globalization;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Client.Topics;
using StreamHouse.PlainText;

namespace StreamHouse.Cli.Mirrors;

/// <summary>Writes the state of mirrors for people.</summary>
internal static class MirrorOutput
{
    public static string NameOf(MirroringState state) => state.ToString().ToLowerInvariant();

    public static string LimitOf(MirrorInfo mirror) => mirror.BytesPerSecond == 0 ? "none" : $"{Sizes.Format(mirror.BytesPerSecond)}/s";

    /// <summary>Formats a figure that depends on the source's offset.</summary>
    public static string IfKnown(MirrorPartitionInfo partition, long? figure) => partition.SourceOffset is null ? "unknown" : $"{figure}";

    public static void WriteList(Terminal terminal, MirrorsInfo all)
    {
        (string[] Columns, string[][] Rows)[] tables =
        [
            (["LINK", "ADDRESS"], [.. all.Links.Select(link => new[] { link.Name, link.Address })]),
            (["MIRROR", "LINK", "SOURCE", "STATE", ">LAG", ">SECONDS", ">STRAY", "PROBLEM"], [.. all.Mirrors.Select(RowOf)]),
            (["PATTERN", "LINK", "PROBLEM"], [.. all.Patterns.Select(p => new[] { p.Pattern, p.Link, p.Problem ?? "" })]),
            (["ACTIVE-ACTIVE", "LINK", "MERGE", "STATE", ">LAG", ">SECONDS", "PROBLEM"], [.. all.Regions.Select(RowOf)]),
        ];
        foreach ((int index, (string[] columns, string[][] rows)) in tables.Where(table => table.Rows.Length > 0).Index())
        {
            Output.Text(terminal, index > 0 ? "\n" : "");
            Output.Table(terminal, columns, rows);
        }
        foreach (MirrorInfo mirror in all.Mirrors)
        {
            WriteWarnings(terminal, mirror);
        }
        if (all.Links.Count == 0)
        {
            terminal.Error.WriteLine("This server has no links. Its setting Links:NAME:Address adds one (docs/reference/configuration.md).");
        }
        else if (all.Mirrors.Count + all.Patterns.Count + all.Regions.Count == 0)
        {
            terminal.Error.WriteLine($"There are no mirrors. Create one with 'streamctl mirror create TOPIC --link {all.Links[0].Name}'.");
        }
    }

    public static void WriteWarnings(Terminal terminal, MirrorInfo mirror)
    {
        foreach (string warning in mirror.Warnings)
        {
            terminal.Error.WriteLine($"Warning for {mirror.Topic}: {ForeignText.Printable(warning)}");
        }
    }

    /// <summary>Writes one topic: a mirror, or each other region of an active-active topic.</summary>
    public static void WriteDetails(Terminal terminal, MirrorsInfo found)
    {
        foreach (MirrorInfo mirror in found.Mirrors)
        {
            Fields fields = new Fields().Add("Mirror", mirror.Topic).Add("Source", $"{mirror.Source} at {mirror.Link}")
                .Add("State", NameOf(mirror.State) + (mirror.IsForced ? " by force" : ""))
                .Add("Lag", LagOf(mirror.LagOffsets, mirror.IsLagPartial, mirror.Lag))
                .Add("Stray offsets", $"{mirror.StrayOffsets}").Add("Groups", mirror.Groups.Length > 0 ? mirror.Groups : "none")
                .Add("ACLs", mirror.CopiesAcls ? "follow" : "do not follow").Add("Limit", LimitOf(mirror));
            WritePartitions(terminal, fields, mirror.Problem, mirror.Partitions);
            WriteWarnings(terminal, mirror);
        }
        foreach ((int index, RegionLinkInfo region) in found.Regions.Index())
        {
            Output.Text(terminal, index > 0 ? "\n" : "");
            Fields fields = new Fields().Add("Topic", region.Topic).Add("Region", region.Link).Add("Merge", region.Merge)
                .Add("State", NameOf(region.State)).Add("Lag", LagOf(region.LagOffsets, region.IsLagPartial, region.Lag));
            WritePartitions(terminal, fields, region.Problem, region.Partitions);
        }
        if (found.Mirrors.Count + found.Regions.Count == 0)
        {
            terminal.Error.WriteLine("The topic has no other region.");
        }
    }

    private static void WritePartitions(Terminal terminal, Fields fields, string? problem, IReadOnlyList<MirrorPartitionInfo> partitions)
    {
        (problem is null ? fields : fields.Add("Problem", problem)).Write(terminal);
        Output.Text(terminal, "\n");
        Output.Table(terminal, [">PARTITION", "STATE", ">OFFSET", ">SOURCE", ">LAG", ">SECONDS", ">STRAY", "PROBLEM"], partitions.Select(RowOf));
    }

    private static string[] RowOf(MirrorInfo m) =>
    [
        m.Topic, m.Link, m.Source, NameOf(m.State), Figures.AtLeast(m.LagOffsets, m.IsLagPartial), SecondsOf(m.Lag), $"{m.StrayOffsets}",
        m.Problem ?? "",
    ];

    private static string[] RowOf(RegionLinkInfo r) =>
        [r.Topic, r.Link, r.Merge, NameOf(r.State), Figures.AtLeast(r.LagOffsets, r.IsLagPartial), SecondsOf(r.Lag), r.Problem ?? ""];

    private static string[] RowOf(MirrorPartitionInfo p)
    {
        bool isPromoted = p.State == MirroringState.Promoted;
        return
        [
            $"{p.Partition}", NameOf(p.State), $"{p.Offset}", IfKnown(p, p.SourceOffset), Figures.AtLeast(p.LagOffsets, p.IsLagPartial),
            SecondsOf(p.Lag), isPromoted ? IfKnown(p, p.StrayOffsets) : "0", p.Problem ?? "",
        ];
    }

    private static string LagOf(long offsets, bool isPartial, TimeSpan time) =>
        $"{(isPartial ? $"{Figures.AtLeast(offsets, isPartial)} offsets" : Plural.Of(offsets, "offset"))}, {SecondsOf(time)} s";

    private static string SecondsOf(TimeSpan time) => time.TotalSeconds.ToString("0.0", CultureInfo.InvariantCulture);
}
