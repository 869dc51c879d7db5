using StreamHouse.Broker.Lifecycle;
using StreamHouse.Broker.Partitions;

namespace StreamHouse.Broker.Merging;

/// <summary>What the merger remembers of a partition while this process leads it. It only saves queries: the manifest is authoritative.</summary>
internal sealed class MergedPartition(PartitionWriter writer)
{
    public PartitionWriter Writer => writer;

    /// <summary>Age in milliseconds at which records expire. Negative if they never do.</summary>
    public long AgeMax => RetentionPolicy.AgeMax(writer.Config);

    /// <summary>No slice that begins below this offset needs merging.</summary>
    public long Cursor { get; set; }

    /// <summary>No uploaded slice that begins below this offset needs merging.</summary>
    public long UploadsCursor { get; set; }

    /// <summary>The committed end when the uploaded slices were last listed.</summary>
    public long ListedEnd { get; set; }

    /// <summary>Whether uploaded slices may be waiting although nothing new was uploaded: after a take-over, a failure or a full page.</summary>
    public bool MayBeBehind { get; set; } = true;

    /// <summary>Number of slices that wait for their second merge.</summary>
    public int MergedOnce { get; set; }
}
