using StreamHouse.Contracts.Mirrors;
using StreamHouse.Rpc.V1;

namespace StreamHouse.FrontEnds.Grpc.Mirrors;

/// <summary>Converts the state of mirrors to messages. The protocol's states have the broker's numbers, and a test compares them.</summary>
internal static class MirrorMessages
{
    public static DescribeMirrorsResponse Of(MirrorOverview overview, bool withPartitions) => new()
    {
        Links = { overview.Links.Select(link => new ClusterLink { Name = link.Name, Address = link.Address }) },
        Mirrors = { overview.Mirrors.Select(mirror => Of(mirror, withPartitions)) },
        Patterns = { overview.Patterns.Select(p => new StoredMirrorPattern { Link = p.Link, Pattern = p.Pattern, Problem = p.Problem ?? "" }) },
        Regions = { overview.Regions.Select(region => Of(region, withPartitions)) },
    };

    public static MirroredTopic Of(MirrorStatus mirror, bool withPartitions = true) => new()
    {
        Topic = mirror.Topic,
        Link = mirror.Link,
        Source = mirror.Source,
        State = (CopyState)mirror.State,
        Problem = mirror.Problem ?? "",
        Groups = mirror.Groups,
        Acls = mirror.CopiesAcls,
        BytesPerSecond = mirror.BytesPerSecond,
        IsForced = mirror.IsForced,
        Warnings = { mirror.Warnings },
        LagOffsets = mirror.LagOffsets,
        LagSeconds = mirror.LagSeconds,
        StrayOffsets = mirror.StrayOffsets,
        PartitionCount = mirror.Partitions.Count,
        Partitions = { withPartitions ? mirror.Partitions.Select(Of) : [] },
    };

    private static MergedRegion Of(RegionStatus region, bool withPartitions) => new()
    {
        Topic = region.Topic,
        Link = region.Link,
        Merge = region.Merge,
        State = (CopyState)region.State,
        Problem = region.Problem ?? "",
        LagOffsets = region.LagOffsets,
        LagSeconds = region.LagSeconds,
        PartitionCount = region.Partitions.Count,
        Partitions = { withPartitions ? region.Partitions.Select(Of) : [] },
    };

    private static CopiedPartition Of(MirrorPartition partition)
    {
        CopiedPartition message = new()
        {
            Partition = partition.Partition,
            State = (CopyState)partition.State,
            Offset = partition.Offset,
            LagOffsets = partition.LagOffsets,
            LagSeconds = partition.LagSeconds,
            StrayOffsets = partition.StrayOffsets,
            Problem = partition.Problem ?? "",
        };
        if (partition.SourceOffset >= 0)
        {
            message.SourceOffset = partition.SourceOffset;
        }
        return message;
    }
}
