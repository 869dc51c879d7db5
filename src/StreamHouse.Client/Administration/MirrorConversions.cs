using StreamHouse.Rpc.V1;
using static StreamHouse.Client.Administration.Conversions;

namespace StreamHouse.Client.Administration;

/// <summary>Converts between the messages of mirrors and the client's types.</summary>
internal static class MirrorConversions
{
    public static CreateMirrorsRequest ToCreation(string link, MirrorOptions options)
    {
        CreateMirrorsRequest request = new()
        {
            Link = link,
            Acls = options.CopiesAcls,
            BytesPerSecond = options.BytesPerSecond,
            Durability = ToDurability(options.Durability),
        };
        if (options.Source is { } source)
        {
            request.Source = source;
        }
        if (options.Groups is { } groups)
        {
            request.Groups = groups;
        }
        return request;
    }

    public static FailBackMirrorRequest ToFailback(string topic, string link, MirrorOptions options)
    {
        FailBackMirrorRequest request = new() { Topic = topic, Link = link, Acls = options.CopiesAcls, BytesPerSecond = options.BytesPerSecond };
        if (options.Source is { } source)
        {
            request.Source = source;
        }
        if (options.Groups is { } groups)
        {
            request.Groups = groups;
        }
        return request;
    }

    public static MirrorsInfo ToInfo(DescribeMirrorsResponse all) => new(
        [.. all.Links.Select(link => new MirrorLinkInfo(link.Name, link.Address))], [.. all.Mirrors.Select(ToInfo)],
        [.. all.Patterns.Select(p => new MirrorPatternInfo(p.Link, p.Pattern, NullIfEmpty(p.Problem)))], [.. all.Regions.Select(ToInfo)]);

    public static MirrorInfo ToInfo(MirroredTopic mirror) =>
        new(mirror.Topic, mirror.Link, mirror.Source, (MirroringState)mirror.State, NullIfEmpty(mirror.Problem))
        {
            Groups = mirror.Groups,
            CopiesAcls = mirror.Acls,
            BytesPerSecond = mirror.BytesPerSecond,
            IsForced = mirror.IsForced,
            IsPromoting = mirror.IsPromoting,
            Warnings = [.. mirror.Warnings],
            LagOffsets = mirror.LagOffsets,
            Lag = TimeSpan.FromSeconds(mirror.LagSeconds),
            StrayOffsets = mirror.StrayOffsets,
            PartitionCount = mirror.PartitionCount,
            Partitions = [.. mirror.Partitions.Select(ToInfo)],
        };

    private static RegionLinkInfo ToInfo(MergedRegion region) =>
        new(region.Topic, region.Link, region.Merge, (MirroringState)region.State, NullIfEmpty(region.Problem))
        {
            LagOffsets = region.LagOffsets,
            Lag = TimeSpan.FromSeconds(region.LagSeconds),
            PartitionCount = region.PartitionCount,
            Partitions = [.. region.Partitions.Select(ToInfo)],
        };

    private static MirrorPartitionInfo ToInfo(CopiedPartition p) => new(
        p.Partition, (MirroringState)p.State, p.Offset, p.HasSourceOffset ? p.SourceOffset : null, p.LagOffsets, TimeSpan.FromSeconds(p.LagSeconds),
        p.StrayOffsets, NullIfEmpty(p.Problem));
}
