using System.ComponentModel.DataAnnotations;

namespace StreamHouse.Broker.Uploads;

/// <summary>Decides when the tails of topics with one durability are uploaded.</summary>
public sealed record UploadOptions
{
    /// <summary>Defaults for local topics: rare, large objects, because the node log keeps the data until then.</summary>
    public static UploadOptions ForLocal { get; } = new();

    /// <summary>Defaults for object topics: soon, because the upload acknowledges the records.</summary>
    public static UploadOptions ForObject { get; } = new()
    {
        FlushBytes = 8 << 20,
        // A little longer than a usual PUT to S3 with its commit. So a slow upload does not hold up the next one.
        FlushInterval = TimeSpan.FromMilliseconds(100),
        FlushWhenIdle = true,
        InFlightMax = 4,
        StallTimeMin = TimeSpan.FromMilliseconds(200),
    };

    /// <summary>Most uploads that a process ever has in flight for topics of one durability.</summary>
    internal const int InFlightLimit = 64;

    /// <summary>
    /// An upload begins once all partitions together have this many bytes. After an outage it takes at most twice as many; the rest follows in
    /// further uploads. 4 KiB to 1 GiB.
    /// </summary>
    [Range(4096, 1 << 30)]
    public int FlushBytes { get; init; } = 32 << 20;

    /// <summary>An upload begins once the oldest data has this age. 1 ms to 1 hour.</summary>
    [Range(typeof(TimeSpan), "00:00:00.001", "01:00:00")]
    public TimeSpan FlushInterval { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Whether an upload begins immediately if none is in flight.</summary>
    public bool FlushWhenIdle { get; init; }

    /// <summary>
    /// Most uploads that begin in a second; 0 for no limit. With a limit, objects are fewer and larger, and records wait longer. An upload of
    /// <see cref="FlushBytes"/> begins in any case. Merges and second copies count too, up to one for ten uploads. 0 to 1,000.
    /// </summary>
    [Range(0, 1000)]
    public int PerSecondMax { get; init; }

    /// <summary>Most uploads in flight. Those that share a partition commit in the order in which they began. 1 to 64.</summary>
    [Range(1, InFlightLimit)]
    public int InFlightMax { get; init; } = 2;

    /// <summary>
    /// If an upload makes no progress for four times the median duration of recent ones, and at least for this time, a second copy is sent under a new id.
    /// The first copy to arrive is committed. 0 disables this. Up to 5 min.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00", "00:05:00")]
    public TimeSpan StallTimeMin { get; init; }

    /// <summary>
    /// An attempt to store an object is repeated under a new id after this time without progress. A store that only reports the end must store the
    /// whole object in this time. 1 s to 30 min.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:01", "00:30:00")]
    public TimeSpan UploadTimeout { get; init; } = TimeSpan.FromSeconds(90);

    /// <summary>Longest delay between attempts after failures. Delays begin at a 32nd of it and double. 10 ms to 5 min.</summary>
    [Range(typeof(TimeSpan), "00:00:00.01", "00:05:00")]
    public TimeSpan RetryDelayMax { get; init; } = TimeSpan.FromSeconds(5);
}
