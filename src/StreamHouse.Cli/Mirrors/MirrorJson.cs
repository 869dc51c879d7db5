using System.Text.Json.Nodes;
using StreamHouse.Client;

namespace StreamHouse.Cli.Mirrors;

/// <summary>The JSON of <c>streamctl mirror</c>. Its fields have the names of the HTTP API.</summary>
internal static class MirrorJson
{
    public static JsonObject Of(MirrorsInfo all) => new()
    {
        ["links"] = ArrayOf(all.Links, link => new JsonObject { ["name"] = link.Name, ["address"] = link.Address }),
        ["mirrors"] = ArrayOf(all.Mirrors, Of),
        ["patterns"] = ArrayOf(all.Patterns, p => new JsonObject { ["link"] = p.Link, ["pattern"] = p.Pattern, ["problem"] = p.Problem }),
        ["regions"] = ArrayOf(all.Regions, Of),
    };

    public static JsonObject Of(MirrorRestartInfo restart) =>
        new() { ["mirror"] = Of(restart.Mirror), ["branch"] = restart.Branch, ["strayOffsets"] = restart.StrayOffsets };

    public static JsonObject Of(MirrorInfo mirror) => new()
    {
        ["topic"] = mirror.Topic,
        ["link"] = mirror.Link,
        ["source"] = mirror.Source,
        ["state"] = MirrorOutput.NameOf(mirror.State),
        ["problem"] = mirror.Problem,
        ["warnings"] = new JsonArray([.. mirror.Warnings.Select(warning => JsonValue.Create(warning))]),
        ["groups"] = mirror.Groups,
        ["acls"] = mirror.CopiesAcls,
        ["bytesPerSecond"] = mirror.BytesPerSecond,
        ["forced"] = mirror.IsForced,
        ["lagOffsets"] = mirror.LagOffsets,
        ["lagSeconds"] = mirror.Lag.TotalSeconds,
        ["strayOffsets"] = mirror.StrayOffsets,
        ["partitionCount"] = mirror.PartitionCount,
        ["partitions"] = ArrayOf(mirror.Partitions, Of),
    };

    private static JsonObject Of(RegionLinkInfo region) => new()
    {
        ["topic"] = region.Topic,
        ["link"] = region.Link,
        ["merge"] = region.Merge,
        ["state"] = MirrorOutput.NameOf(region.State),
        ["problem"] = region.Problem,
        ["lagOffsets"] = region.LagOffsets,
        ["lagSeconds"] = region.Lag.TotalSeconds,
        ["partitionCount"] = region.PartitionCount,
        ["partitions"] = ArrayOf(region.Partitions, Of),
    };

    private static JsonObject Of(MirrorPartitionInfo partition) => new()
    {
        ["partition"] = partition.Partition,
        ["state"] = MirrorOutput.NameOf(partition.State),
        ["offset"] = partition.Offset,
        ["sourceOffset"] = partition.SourceOffset,
        ["lagOffsets"] = partition.LagOffsets,
        ["lagSeconds"] = partition.Lag.TotalSeconds,
        ["strayOffsets"] = partition.StrayOffsets,
        ["problem"] = partition.Problem,
    };

    private static JsonArray ArrayOf<T>(IEnumerable<T> items, Func<T, JsonObject> convert) => new([.. items.Select(convert)]);
}
