namespace StreamHouse.Tests.Sites;

/// <summary>Work that a server starts by itself. <see cref="TestSite"/> has the setting that turns each kind off.</summary>
[Flags]
internal enum BackgroundWork
{
    None = 0,
    Retention = 1,

    /// <summary>A checkpoint also uploads the tails.</summary>
    Checkpoints = 2,

    TimedUploads = 4,
    Merging = 8,
    Compaction = 16,

    /// <summary>For records with old times, which retention would delete.</summary>
    AllButRetention = Checkpoints | TimedUploads | Merging | Compaction,

    All = AllButRetention | Retention,
}
