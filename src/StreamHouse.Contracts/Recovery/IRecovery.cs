using StreamHouse.Client;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Recovery;

/// <summary>Checkpoints of the metadata, and what is made of them. Any server can answer. See docs/internals/checkpoints.md.</summary>
public interface IRecovery
{
    /// <summary>Lists the checkpoints, and the topics that can be undeleted.</summary>
    Task<RecoveryStatus> DescribeAsync(CancellationToken ct);

    /// <summary>Waits for a checkpoint that begins after this call.</summary>
    Task<CheckpointInfo> CreateCheckpointAsync(CancellationToken ct);

    /// <summary>Keeps a checkpoint and its objects for a backup. The hold expires ten minutes after its last renewal.</summary>
    /// <param name="at">Chooses the newest checkpoint at or before this time. Null asks for a new one.</param>
    Task<BackupHold> HoldAsync(DateTimeOffset? at, CancellationToken ct);

    /// <summary>Renews a hold.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.NoCheckpoint"/> if it has ended.</exception>
    Task RenewAsync(Guid hold, CancellationToken ct);

    /// <summary>Ends a hold. With <paramref name="isBackedUp"/>, its checkpoint counts as the newest backup.</summary>
    Task ReleaseAsync(Guid hold, bool isBackedUp, CancellationToken ct);

    /// <summary>Reads a segment or a checkpoint of any agent group. Returns 0 if there is no such object.</summary>
    Task<int> ReadObjectAsync(string key, long position, Memory<byte> destination, CancellationToken ct);

    /// <summary>Makes a topic from a checkpoint. It shares the objects of the original.</summary>
    Task<BranchResult> BranchAsync(BranchRequest request, CancellationToken ct);

    /// <summary>Names the other live topics that descend from the same original.</summary>
    Task<IReadOnlyList<string>> ListBranchesAsync(TopicId topic, CancellationToken ct);

    /// <summary>Returns the restore or rebuild that made this metadata, to its first caller only.</summary>
    Task<RestoreNote?> TakeRestoreNoteAsync(CancellationToken ct);
}

/// <summary>A topic that can be undeleted.</summary>
public sealed record DeletedTopicEntry(Guid Id, string Name, DateTimeOffset DeletedAt);

/// <summary>What can be recovered now.</summary>
/// <param name="Checkpoints">Oldest first.</param>
/// <param name="DeletedTopics">Newest first.</param>
/// <param name="Window">How long a checkpoint stays after the next one.</param>
/// <param name="BackupAt">The time of the newest backup's checkpoint.</param>
/// <param name="Problem">Why no checkpoints are written. Null if they are.</param>
public sealed record RecoveryStatus(
    IReadOnlyList<CheckpointInfo> Checkpoints, IReadOnlyList<DeletedTopicEntry> DeletedTopics, TimeSpan Window, DateTimeOffset? BackupAt,
    string? Problem);

/// <summary>A checkpoint that is kept for a running backup.</summary>
public sealed record BackupHold(Guid Id, Guid ClusterId, CheckpointInfo Checkpoint);

/// <summary>A restore or rebuild, for the audit log. No server runs while they do.</summary>
public sealed record RestoreNote(bool IsRebuild, string Details);
