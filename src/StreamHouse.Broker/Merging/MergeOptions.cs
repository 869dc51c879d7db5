using System.ComponentModel.DataAnnotations;

namespace StreamHouse.Broker.Merging;

/// <summary>When the small objects of object topics are merged.</summary>
public sealed record MergeOptions
{
    /// <summary>Whether this server merges the objects of the partitions that it leads.</summary>
    public bool Enabled { get; init; } = true;

    /// <summary>How often the server merges, if it has uploaded <see cref="ObjectsMin"/> objects. 10 ms to 1 day.</summary>
    [Range(typeof(TimeSpan), "00:00:00.01", "1.00:00:00")]
    public TimeSpan Interval { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Fewest new objects that are worth a merge, unless they fill the memory. 2 to 500.</summary>
    [Range(2, 500)]
    public int ObjectsMin { get; init; } = 32;

    /// <summary>After this many new objects, a merge begins without waiting for the interval. 2 to 500.</summary>
    [Range(2, 500)]
    public int ObjectsMax { get; init; } = 200;

    /// <summary>Merged slices are merged a second and last time when a partition has this many. 2 to 400.</summary>
    [Range(2, 400)]
    public int MergedSlicesMax { get; init; } = 64;

    /// <summary>Memory for merging, in bytes. One half keeps recent uploads. The other half is for the merged object. 128 KiB to 256 MiB.</summary>
    [Range(128 << 10, 256 << 20)]
    public int MemoryBytesMax { get; init; } = 32 << 20;

    /// <summary>Most bytes that the server merges in a second, on average, besides those of its newest large uploads. 64 KiB or more.</summary>
    [Range(64 << 10, int.MaxValue)]
    public int BytesPerSecondMax { get; init; } = 32 << 20;

    /// <summary>Most bytes of batches in a merged object.</summary>
    internal int ObjectBytesMax => MemoryBytesMax / 2;

    /// <summary>A merged slice of this size gets an object of its own.</summary>
    internal int OwnObjectBytes => Math.Min(8 << 20, ObjectBytesMax / 2);

    /// <summary>Slices of this size are never merged.</summary>
    internal int LargeSliceBytes => OwnObjectBytes / 2;

    /// <summary>Slices of this size are large enough to read. They are merged only on their way to a cold storage class.</summary>
    internal int FinalSliceBytes => Math.Min(512 << 10, LargeSliceBytes);
}
