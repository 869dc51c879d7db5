using System.ComponentModel.DataAnnotations;

namespace StreamHouse.Storage.Caching;

/// <summary>Settings of the <see cref="DiskCache"/>.</summary>
public sealed record DiskCacheOptions
{
    /// <summary>The folder of the cache. Empty for a server without one.</summary>
    public string Folder { get; init; } = "";

    /// <summary>The disk space of all blocks, in bytes. 1 MiB to 1 PiB.</summary>
    [Range(typeof(long), "1048576", "1125899906842624")]
    public long BytesMax { get; init; } = 10L << 30;

    /// <summary>The number of blocks. Each is a file, and takes about 200 bytes of memory. 16 to 100,000,000.</summary>
    [Range(16, 100_000_000)]
    public int BlocksMax { get; init; } = 250_000;

    /// <summary>A block is deleted after this time without a read. 1 min to 365 days.</summary>
    [Range(typeof(TimeSpan), "00:01:00", "365.00:00:00")]
    public TimeSpan IdleMax { get; init; } = TimeSpan.FromDays(1);
}
