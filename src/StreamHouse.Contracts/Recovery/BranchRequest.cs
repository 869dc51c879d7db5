using StreamHouse.Client;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Recovery;

/// <summary>What a branch is made for.</summary>
public enum BranchKind
{
    /// <summary>A second topic beside the original.</summary>
    Branch,

    /// <summary>It takes the name of the original, which is deleted in the same step.</summary>
    Restore,

    /// <summary>It has what a deleted topic had last.</summary>
    Undelete,
}

/// <summary>Asks for a topic from a checkpoint.</summary>
/// <param name="Kind">What it is for.</param>
/// <param name="Source">The name of the original.</param>
/// <param name="Name">The name of the new topic.</param>
public sealed record BranchRequest(BranchKind Kind, string Source, string Name)
{
    /// <summary>Chooses the newest checkpoint at or before this time. Null asks for a new one.</summary>
    public DateTimeOffset? At { get; init; }

    /// <summary>Chooses among deleted topics of one name. Null takes the last.</summary>
    public Guid? DeletedId { get; init; }

    /// <summary>Whether a present topic with the original's name is deleted in the same step. A restore always does that.</summary>
    public bool Replaces { get => field || Kind == BranchKind.Restore; init; }

    /// <summary>Refuses to replace a topic with more <see cref="BranchResult.LaterRecords"/>. Null accepts any number.</summary>
    public long? LaterRecordsMax { get; init; }

    /// <summary>Whether only to plan.</summary>
    public bool IsDryRun { get; init; }

    /// <summary>Chooses the consumer groups whose offsets are copied.</summary>
    public Func<string, bool> CopiesGroup { get; init; } = static _ => true;

    /// <summary>Chooses the consumer groups that a refusal may name.</summary>
    public Func<string, bool> ShowsGroup { get; init; } = static _ => true;

    /// <summary>Runs after all checks, before the first row is stored.</summary>
    public Func<TopicDescription, Task> Prepare { get; init; } = static _ => Task.CompletedTask;
}

/// <summary>A branch, or the plan of one.</summary>
/// <param name="Topic">The new topic.</param>
/// <param name="Checkpoint">The checkpoint that it comes from.</param>
/// <param name="Records">Its offsets, in all partitions.</param>
/// <param name="LaterRecords">An upper bound for the offsets of the present topic that it lacks, or has as aborted records.</param>
/// <param name="Groups">The consumer groups that have offsets in it.</param>
/// <param name="Incomplete">The partitions whose newest records were not uploaded in time for the checkpoint.</param>
public sealed record BranchResult(
    TopicDescription Topic, CheckpointInfo Checkpoint, long Records, long LaterRecords, IReadOnlyList<string> Groups, IReadOnlyList<int> Incomplete);
