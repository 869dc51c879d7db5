using System.ComponentModel.DataAnnotations;

namespace StreamHouse.Broker.Partitions;

/// <summary>The times of a topic's split.</summary>
public sealed record SplitOptions
{
    /// <summary>A parent takes moved keys until none has come and no retry was due for this long. 10 ms to 5 min.</summary>
    [Range(typeof(TimeSpan), "00:00:00.01", "00:05:00")]
    public TimeSpan QuietTime { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>A parent takes moved keys for at most this long. 10 ms to 10 min.</summary>
    [Range(typeof(TimeSpan), "00:00:00.01", "00:10:00")]
    public TimeSpan AcceptTimeMax { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>After this long, a group that began a parent beyond its split offset gets the child without a commit. 0 s to 1 h.</summary>
    [Range(typeof(TimeSpan), "00:00:00", "01:00:00")]
    public TimeSpan FirstCommitWait { get; init; } = TimeSpan.FromSeconds(30);
}
