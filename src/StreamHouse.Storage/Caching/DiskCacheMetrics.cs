using System.Diagnostics.Metrics;

namespace StreamHouse.Storage.Caching;

/// <summary>The metrics of a <see cref="DiskCache"/>.</summary>
internal sealed class DiskCacheMetrics
{
    /// <param name="meter">Gets the instruments.</param>
    /// <param name="bytes">Returns the disk space of the blocks.</param>
    /// <param name="bytesMax">Its limit.</param>
    /// <param name="isFailing">Returns whether a fault has paused the reads or the writes.</param>
    public DiskCacheMetrics(Meter meter, Func<long> bytes, long bytesMax, Func<bool> isFailing)
    {
        Hits = meter.CreateCounter<long>("streamhouse.disk_cache.hits", null, "Blocks read from the disk cache.");
        Misses = meter.CreateCounter<long>("streamhouse.disk_cache.misses", null, "Blocks that the disk cache fetched from the object store.");
        Damaged = meter.CreateCounter<long>(
            "streamhouse.disk_cache.damaged_blocks", null, "Cached blocks that were missing or failed their checksum.");
        Skipped = meter.CreateCounter<long>(
            "streamhouse.disk_cache.skipped_blocks", null, "Blocks not cached, because the disk was slow or failing.");
        meter.CreateObservableGauge("streamhouse.disk_cache.size", bytes, "By", "Disk space of the cached blocks.");
        meter.CreateObservableGauge("streamhouse.disk_cache.limit", () => bytesMax, "By", "Limit of the disk cache.");
        meter.CreateObservableGauge(
            "streamhouse.disk_cache.failing", () => isFailing() ? 1L : 0L, null, "1 if the cache's disk has failed in the last minute, else 0.");
    }

    public Counter<long> Hits { get; }

    public Counter<long> Misses { get; }

    public Counter<long> Damaged { get; }

    public Counter<long> Skipped { get; }
}
