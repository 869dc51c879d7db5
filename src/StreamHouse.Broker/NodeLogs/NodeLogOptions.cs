using System.ComponentModel.DataAnnotations;
using StreamHouse.Contracts.Buffers;

namespace StreamHouse.Broker.NodeLogs;

/// <summary>Limits of the node log.</summary>
public sealed record NodeLogOptions
{
    private const int FrameBytesLargest = 64 << 20;

    /// <summary>Size of one log file in bytes: a multiple of 4 KiB from 256 KiB to 1 GiB. A batch must fit into one file.</summary>
    [Range(256 << 10, 1 << 30)]
    public int FileBytes { get; init; } = 64 << 20;

    /// <summary>Largest number of log files, at least 3. Appends wait while all of them hold data that is not tiered.</summary>
    [Range(3, 100_000)]
    public int FilesMax { get; init; } = 32;

    /// <summary>Number of tiered files to keep for reuse. Writing over a file is twice as fast as growing a new one.</summary>
    [Range(0, 1000)]
    public int SpareFilesMax { get; init; } = 2;

    /// <summary>
    /// Largest size of a frame with several batches, in bytes: a multiple of 4 KiB up to 64 MiB. Recovery reads whole frames into memory.
    /// A larger batch gets a frame of its own.
    /// </summary>
    [Range(LogLayout.BlockBytes, FrameBytesLargest)]
    public int FrameBytesMax { get; init; } = 4 << 20;

    /// <summary>
    /// If this many bytes wait for the log while objects are written to a folder, large batches bypass the log. They go straight into objects of
    /// about this size, and are acknowledged after their sync. 0 turns this off. Up to 64 MiB.
    /// </summary>
    [Range(0, 64 << 20)]
    public int BypassBytes { get; init; } = 6 << 20;

    /// <summary>When the log has been idle this long, the writer syncs an empty frame that proves the sync of all earlier ones.</summary>
    [Range(typeof(TimeSpan), "00:00:00.001", "00:00:10")]
    public TimeSpan IdleSyncDelay { get; init; } = TimeSpan.FromMilliseconds(5);

    /// <summary>Delay between attempts to create a file while the disk is full.</summary>
    [Range(typeof(TimeSpan), "00:00:00.01", "00:01:00")]
    public TimeSpan SpaceRetryDelay { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Size of the largest batch that can be appended, in bytes.</summary>
    public int BatchBytesMax =>
        Math.Min(FileBytes - (2 * LogLayout.BlockBytes), BufferPool.RentBytesMax) - LogLayout.FrameHeaderBytes - LogLayout.EntryOverheadBytes;

    /// <summary>Throws if a limit is out of range.</summary>
    /// <exception cref="ArgumentException">The message names the option.</exception>
    public void Validate()
    {
        if (FileBytes % LogLayout.BlockBytes != 0 || FileBytes < 256 << 10 || FileBytes > 1 << 30)
        {
            throw new ArgumentException($"{nameof(FileBytes)} is {FileBytes}; it must be a multiple of 4096 from 262144 to 1073741824.");
        }
        if (FrameBytesMax % LogLayout.BlockBytes != 0 || FrameBytesMax < LogLayout.BlockBytes || FrameBytesMax > FrameBytesLargest)
        {
            throw new ArgumentException(
                $"{nameof(FrameBytesMax)} is {FrameBytesMax}; it must be a multiple of 4096 from 4096 to {FrameBytesLargest}.");
        }
        ArgumentOutOfRangeException.ThrowIfLessThan(FilesMax, 3, nameof(FilesMax));
        ArgumentOutOfRangeException.ThrowIfNegative(SpareFilesMax, nameof(SpareFilesMax));
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(IdleSyncDelay, TimeSpan.Zero, nameof(IdleSyncDelay));
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(SpaceRetryDelay, TimeSpan.Zero, nameof(SpaceRetryDelay));
    }
}
