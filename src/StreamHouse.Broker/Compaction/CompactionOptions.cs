using System.ComponentModel.DataAnnotations;

namespace StreamHouse.Broker.Compaction;

/// <summary>When and how fast topics with <c>cleanup.policy=compact</c> are compacted.</summary>
public sealed record CompactionOptions
{
    /// <summary>Whether this server compacts the partitions that it leads.</summary>
    public bool Enabled { get; init; } = true;

    /// <summary>How often the server looks for partitions to compact. 10 ms to 1 day.</summary>
    [Range(typeof(TimeSpan), "00:00:00.01", "1.00:00:00")]
    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>Fewest dirty bytes of a partition that are worth a pass at once. 0 or more.</summary>
    [Range(0, int.MaxValue)]
    public int DirtyBytesMin { get; init; } = 4 << 20;

    /// <summary>Fewer dirty bytes wait for this time, or for the topic's <c>segment.ms</c> if that is shorter. 0 to 7 days.</summary>
    [Range(typeof(TimeSpan), "00:00:00", "7.00:00:00")]
    public TimeSpan DirtyWaitMax { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Memory for the keys of one pass, in bytes. More dirty keys go to a scratch file. 1 KiB to 128 MiB.</summary>
    [Range(1 << 10, 128 << 20)]
    public int KeyMapBytesMax { get; init; } = 32 << 20;

    /// <summary>Most bytes that compaction reads in a second, counted after decompression. 64 KiB or more.</summary>
    [Range(64 << 10, int.MaxValue)]
    public int BytesPerSecondMax { get; init; } = 64 << 20;

    /// <summary>Dirty records wait at most this long, whatever their share. Otherwise a deleted value could stay for ever.</summary>
    internal TimeSpan DirtyAgeMax { get; init; } = TimeSpan.MaxValue;
}
