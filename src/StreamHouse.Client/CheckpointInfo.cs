namespace StreamHouse.Client;

/// <summary>A snapshot of the metadata in the object store.</summary>
/// <param name="Name">The beginning of its objects' names.</param>
/// <param name="TakenAt">It has nothing from after this time.</param>
/// <param name="Rows">Its rows of metadata.</param>
/// <param name="Bytes">Their compressed size.</param>
public sealed record CheckpointInfo(string Name, DateTimeOffset TakenAt, long Rows, long Bytes);

/// <summary>The times that topics can go back to.</summary>
/// <param name="Checkpoints">Oldest first.</param>
/// <param name="Window">How long a checkpoint stays after the next one.</param>
/// <param name="BackupAt">The time of the newest backup's checkpoint.</param>
/// <param name="Problem">Why no checkpoints are written. Null if they are.</param>
public sealed record CheckpointsInfo(IReadOnlyList<CheckpointInfo> Checkpoints, TimeSpan Window, DateTimeOffset? BackupAt, string? Problem);

/// <summary>A topic that can be undeleted.</summary>
/// <param name="Id">Tells it from other deleted topics of its name.</param>
/// <param name="Name">Its name.</param>
/// <param name="DeletedAt">When it was deleted, or replaced by a restore.</param>
/// <param name="KeptUntil">It can be undeleted at least until then, unless the object store fills up.</param>
public sealed record DeletedTopicInfo(Guid Id, string Name, DateTimeOffset DeletedAt, DateTimeOffset KeptUntil);

/// <summary>A topic that was made from a checkpoint, or the plan of one.</summary>
/// <param name="Topic">Its name.</param>
/// <param name="Partitions">Its partitions.</param>
/// <param name="Checkpoint">The checkpoint.</param>
/// <param name="Records">Its offsets, in all partitions.</param>
/// <param name="LaterRecords">An upper bound for the offsets of the present topic that it lacks, or has as aborted records.</param>
/// <param name="Groups">The consumer groups with offsets in it.</param>
/// <param name="IncompletePartitions">The partitions whose newest records were not uploaded in time for the checkpoint.</param>
public sealed record BranchInfo(
    string Topic, int Partitions, CheckpointInfo Checkpoint, long Records, long LaterRecords, IReadOnlyList<string> Groups,
    IReadOnlyList<int> IncompletePartitions);
