using StreamHouse.Client;
using StreamHouse.Contracts.Recovery;

namespace StreamHouse.Broker.Metadata;

/// <summary>The holds that keep released objects from the collector, and the state of the checkpoints.</summary>
public interface IHoldStore
{
    /// <summary>Reads the holds. With <paramref name="withChanges"/> it also reads <see cref="RecoveryState.Changes"/>, which costs more.</summary>
    Task<RecoveryState> ReadRecoveryAsync(bool withChanges, CancellationToken ct);

    /// <summary>Asks the writer for a checkpoint. Returns the lowest number of one that begins after this call.</summary>
    Task<long> RequestCheckpointAsync(CancellationToken ct);

    /// <summary>Adds the hold of a new checkpoint, and returns its number.</summary>
    Task<long> BeginCheckpointAsync(Guid hold, CancellationToken ct);

    /// <summary>Makes a checkpoint usable, after its index is stored. Returns false if its hold has ended.</summary>
    /// <param name="version">The cluster's version when the offsets were read. Topics that were deleted until then may be pruned now.</param>
    Task<bool> CompleteCheckpointAsync(Guid hold, CheckpointInfo checkpoint, ChangeMarks marks, long version, CancellationToken ct);

    /// <summary>Retires an unfinished checkpoint, and ends the open request with a reason.</summary>
    Task FailCheckpointAsync(Guid hold, string reason, CancellationToken ct);

    /// <summary>Keeps a checkpoint for a backup or a branch. Returns false if it is retired.</summary>
    Task<bool> PinCheckpointAsync(Guid hold, HoldKind kind, long number, CancellationToken ct);

    /// <summary>Renews the hold of unfinished work. Returns false if it has ended.</summary>
    Task<bool> RenewHoldAsync(Guid hold, CancellationToken ct);

    /// <summary>Ends the hold of a backup or a branch.</summary>
    Task ReleaseHoldAsync(Guid hold, bool isBackedUp, CancellationToken ct);

    /// <summary>Ends expired work, and retires the given checkpoints unless they are pinned.</summary>
    Task RetireCheckpointsAsync(IReadOnlyList<long> numbers, CancellationToken ct);

    /// <summary>Ends all work, and retires all checkpoints. Pruning no longer waits for one.</summary>
    Task StopCheckpointsAsync(CheckpointMode mode, string reason, CancellationToken ct);

    /// <summary>Removes the holds of retired checkpoints whose objects are deleted.</summary>
    Task ForgetCheckpointsAsync(IReadOnlyList<long> numbers, CancellationToken ct);

    /// <summary>Removes <see cref="RecoveryState.Note"/>. Returns false if another server was first.</summary>
    Task<bool> ClearRestoreNoteAsync(CancellationToken ct);
}

/// <summary>What a hold is for. The numbers are stored.</summary>
public enum HoldKind
{
    /// <summary>A checkpoint that is being written.</summary>
    Writing = 0,

    /// <summary>A usable checkpoint.</summary>
    Checkpoint = 1,

    /// <summary>A checkpoint that is being deleted.</summary>
    Retired = 2,

    /// <summary>A running backup.</summary>
    Backup = 3,

    /// <summary>A running branch. The hold has the id of the new topic.</summary>
    Branch = 4,
}

/// <summary>Whether pruning waits for checkpoints. The numbers are stored.</summary>
public enum CheckpointMode
{
    /// <summary>Checkpoints are turned off, or have not begun.</summary>
    Off = 0,

    /// <summary>A deleted topic keeps its rows until a checkpoint has them.</summary>
    On = 1,

    /// <summary>The store was full, or exports have failed for long. The next checkpoint ends this.</summary>
    Dropped = 2,
}

/// <summary>A row of <c>holds</c>.</summary>
/// <param name="Kind">What it is for.</param>
/// <param name="Number">The number of its checkpoint.</param>
/// <param name="IsStale">Whether it has expired, or has begun in the future because a clock was set back.</param>
/// <param name="Checkpoint">Null until the checkpoint is complete.</param>
/// <param name="Marks">The metadata as the checkpoint has it.</param>
/// <param name="KeepsDeleted">Whether an undelete would need this checkpoint.</param>
public sealed record Hold(HoldKind Kind, long Number, bool IsStale, CheckpointInfo? Checkpoint, ChangeMarks? Marks, bool KeepsDeleted);

/// <summary>Short texts that change when the metadata does.</summary>
/// <param name="Definitions">Of topics, settings and rights.</param>
/// <param name="Logs">Of the manifest and the transactions.</param>
/// <param name="Offsets">Of the groups' offsets.</param>
public sealed record ChangeMarks(string Definitions, string Logs, string Offsets);

/// <summary>What decides whether a checkpoint is due.</summary>
/// <param name="Marks">The metadata now.</param>
/// <param name="DelaysDeletion">Whether the newest checkpoint's hold keeps a released object.</param>
/// <param name="HeldBytes">The size of the released objects that holds keep.</param>
public sealed record PendingChanges(ChangeMarks Marks, bool DelaysDeletion, long HeldBytes);

/// <summary>The state of the checkpoints.</summary>
/// <param name="Now">The metadata's clock.</param>
/// <param name="Mode">Whether pruning waits for them.</param>
/// <param name="Wanted">A checkpoint with at least this number is asked for. 0 after a failure.</param>
/// <param name="Holds">In the order of their numbers.</param>
public sealed record RecoveryState(DateTimeOffset Now, CheckpointMode Mode, long Wanted, IReadOnlyList<Hold> Holds)
{
    /// <summary>Why the last attempt failed. Null after a success.</summary>
    public string? Failure { get; init; }

    /// <summary>The exports that have begun since the last success.</summary>
    public long Attempts { get; init; }

    /// <summary>Since when a checkpoint is tried in vain.</summary>
    public DateTimeOffset? DueSince { get; init; }

    /// <summary>The time of the newest backup's checkpoint.</summary>
    public DateTimeOffset? BackupAt { get; init; }

    /// <summary>A restore that the audit log does not have yet.</summary>
    public RestoreNote? Note { get; init; }

    /// <summary>Null unless it was asked for.</summary>
    public PendingChanges? Changes { get; init; }

    /// <summary>The usable checkpoints, oldest first.</summary>
    public List<Hold> ListCheckpoints() => [.. Holds.Where(hold => hold.Kind == HoldKind.Checkpoint)];
}
