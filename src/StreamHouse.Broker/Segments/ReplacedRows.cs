using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Segments;

/// <summary>Tells a lost object from one that was replaced. A full store deletes an object within seconds, so a listed row may be outdated.</summary>
internal static class ReplacedRows
{
    /// <summary>Reads the row that now has the first offset of a listed one. Null if that offset was pruned.</summary>
    public static async Task<SegmentRow?> ReadAgainAsync(this IManifestStore manifest, SegmentRow row, CancellationToken ct) =>
        await manifest.ListSegmentsAsync(row.Partition, row.BaseOffset, 1, ct) is [var now] && now.BaseOffset <= row.BaseOffset ? now : null;
}
