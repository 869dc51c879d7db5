using System.ComponentModel.DataAnnotations;

namespace StreamHouse.Broker.Recovery.Checkpoints;

/// <summary>How often the metadata is saved in the object store, and how far back a topic can be restored.</summary>
public sealed record RecoveryOptions
{
    /// <summary>Whether checkpoints are written. Backups, branches, undeletes and rebuilds need them.</summary>
    public bool Enabled { get; init; } = true;

    /// <summary>How often a checkpoint is written while records or offsets change. 1 s to 1 day.</summary>
    [Range(typeof(TimeSpan), "00:00:01", "1.00:00:00")]
    public TimeSpan Interval { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>How far back a topic can be restored or undeleted. Deleted and merged objects stay that long. 1 s to 35 days.</summary>
    [Range(typeof(TimeSpan), "00:00:01", "35.00:00:00")]
    public TimeSpan Window { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>A file with at least 32 random characters. It encrypts the users' password hashes in checkpoints.</summary>
    public string KeyFile { get; init; } = "";
}
