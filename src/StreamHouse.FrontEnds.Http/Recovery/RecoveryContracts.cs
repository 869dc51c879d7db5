using StreamHouse.Client;
using StreamHouse.Contracts.Recovery;

namespace StreamHouse.FrontEnds.Http.Recovery;

/// <summary>The checkpoints, oldest first.</summary>
/// <param name="WindowMs">How long a checkpoint stays after the next one.</param>
/// <param name="BackupAt">The time of the newest backup's checkpoint.</param>
/// <param name="Problem">Why no checkpoints are written.</param>
internal sealed record CheckpointList(
    IReadOnlyList<CheckpointInfo> Checkpoints, long WindowMs, DateTimeOffset? BackupAt = null, string? Problem = null);

/// <summary>The topics that can be undeleted, newest first.</summary>
internal sealed record DeletedTopicList(IReadOnlyList<DeletedTopicEntry> Topics, long WindowMs);

/// <summary>The other topics that descend from the same original.</summary>
internal sealed record BranchList(IReadOnlyList<string> Topics);

/// <summary>Asks for a branch, a restore or an undelete.</summary>
/// <param name="Name">The name of the new topic. A branch needs one.</param>
/// <param name="At">A time or an age, such as 3m. A restore needs one.</param>
/// <param name="Groups">Whether a branch gets the offsets of consumer groups.</param>
/// <param name="DeletedId">Chooses among deleted topics of one name.</param>
/// <param name="DryRun">Only plans.</param>
/// <param name="Replace">Lets an undelete delete a later topic of the same name.</param>
internal sealed record NewBranch(
    string? Name = null, string? At = null, bool Groups = false, Guid? DeletedId = null, bool DryRun = false, bool Replace = false);

/// <summary>A topic that was made from a checkpoint, or the plan of one.</summary>
internal sealed record BranchDetails(
    bool Executed, string Topic, int Partitions, CheckpointInfo Checkpoint, long Records, long LaterRecords, IReadOnlyList<string> Groups,
    IReadOnlyList<int> IncompletePartitions);
