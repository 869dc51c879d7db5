using System.ComponentModel.DataAnnotations;

namespace StreamHouse.Broker.Lifecycle;

/// <summary>When old data expires and unreferenced objects are deleted.</summary>
public sealed record LifecycleOptions
{
    /// <summary>How often retention runs, with 25 % jitter. 10 ms to 1 day.</summary>
    [Range(typeof(TimeSpan), "00:00:00.01", "1.00:00:00")]
    public TimeSpan RetentionInterval { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Maximum number of manifest rows removed in one transaction. 1 to 100,000.</summary>
    [Range(1, 100_000)]
    public int PruneRowsMax { get; init; } = 1000;

    /// <summary>Maximum number of such transactions in one pass. 1 to 100,000.</summary>
    [Range(1, 100_000)]
    public int PruneBatchesMax { get; init; } = 100;

    /// <summary>How often objects are deleted whose <see cref="DeleteDelay"/> has passed, with 25 % jitter. 10 ms to 1 day.</summary>
    [Range(typeof(TimeSpan), "00:00:00.01", "1.00:00:00")]
    public TimeSpan CollectInterval { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// How often a milestone is stored. Milestones reveal metadata that was restored from an older copy. Longer times act as 3 min. 1 s to 1 day.
    /// </summary>
    // Three minutes are below DeleteDelay. So a copy that refers to deleted objects is older than the last milestone.
    [Range(typeof(TimeSpan), "00:00:01", "1.00:00:00")]
    public TimeSpan MilestoneInterval
    {
        get;
        init => field = value < TimeSpan.FromMinutes(3) ? value : TimeSpan.FromMinutes(3);
    } = TimeSpan.FromMinutes(1);

    /// <summary>How often the object store is searched for unreferenced objects. 10 ms to 30 days.</summary>
    [Range(typeof(TimeSpan), "00:00:00.01", "30.00:00:00")]
    public TimeSpan OrphanScanInterval { get; init; } = TimeSpan.FromHours(1);

    /// <summary>
    /// Minimum age, by the store's clock, of an unreferenced object before it may be collected. Upload and commit may take 90 s. 2 min to 1 year.
    /// </summary>
    [Range(typeof(TimeSpan), "00:02:00", "365.00:00:00")]
    public TimeSpan OrphanAge { get; init; } = TimeSpan.FromHours(1);

    /// <summary>
    /// Minimum age of an unreferenced object of a live topic before it is collected. After a rollback of the metadata, it may have the only copy of
    /// acknowledged records. 0 to 10 years.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00", "3650.00:00:00")]
    public TimeSpan OrphanRetention { get; init; } = TimeSpan.FromDays(30);

    /// <summary>Time between an object's tombstone and its deletion. Readers with an older manifest finish in this time. 5 min to 1 year.</summary>
    [Range(typeof(TimeSpan), "00:05:00", "365.00:00:00")]
    public TimeSpan DeleteDelay { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Deleted records leave the objects and the node log within this time. Three quarters of it are for copying and compaction. The last quarter must
    /// cover <see cref="DeleteDelay"/> and the window of the checkpoints. 1 s to 1 year.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:01", "365.00:00:00")]
    public TimeSpan EraseWithin { get; init; } = TimeSpan.FromDays(1);

    /// <summary>Maximum number of unreferenced objects examined in one search. If there are more, a random sample. 1 to 1,000,000.</summary>
    [Range(1, 1_000_000)]
    public int OrphansPerScanMax { get; init; } = 10_000;

    /// <summary>
    /// Collection pauses while the unreferenced share of all objects is above this value and their number is above <see cref="OrphanAlertObjects"/>.
    /// 0 to 1.
    /// </summary>
    [Range(0.0, 1.0)]
    public double OrphanAlertShare { get; init; } = 0.10;

    /// <summary>See <see cref="OrphanAlertShare"/>. 0 or more.</summary>
    [Range(0, int.MaxValue)]
    public int OrphanAlertObjects { get; init; } = 1000;

    /// <summary>How long the metadata remembers deleted topics, and deleted objects without a commit. That refuses late commits. 5 min to 10 years.</summary>
    [Range(typeof(TimeSpan), "00:05:00", "3650.00:00:00")]
    public TimeSpan TombstoneRetention { get; init; } = TimeSpan.FromDays(30);
}
