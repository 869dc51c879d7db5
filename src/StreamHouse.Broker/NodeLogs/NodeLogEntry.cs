using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.NodeLogs;

/// <summary>
/// A batch with offsets, to be written to the node log. The log retains <see cref="Batch"/> until it is written. Then it calls either
/// <see cref="OnDurable"/> or <see cref="OnFailed"/>, in append order and on the log writer's thread. Both must be short and never block.
/// </summary>
public abstract class NodeLogEntry
{
    /// <summary>The partition's group id. Ids are never reused.</summary>
    public required long Group { get; init; }

    /// <summary>The lease epoch in which the batch got its offsets.</summary>
    public required long Epoch { get; init; }

    /// <summary>Offset of the batch's first record.</summary>
    public required long BaseOffset { get; init; }

    /// <summary>Number of offsets in the batch.</summary>
    public required int Count { get; init; }

    /// <summary>The encoded batch. It contains its base offset and leader epoch.</summary>
    public required BufferSlice Batch { get; init; }

    /// <summary>The trace of a sampled batch, or null.</summary>
    public IAppendTrace? Trace { get; init; }

    /// <summary>When the log began to write the batch's frame, as a timestamp of the clock.</summary>
    public long? WriteBeganAt { get; set; }

    /// <summary>Called when the batch is on disk and synced.</summary>
    public abstract void OnDurable();

    /// <summary>Called when the log has failed. The batch may or may not be on disk, and the process will stop.</summary>
    public abstract void OnFailed(Exception cause);
}

/// <summary>The result of <see cref="NodeLog.Admit"/>.</summary>
public enum NodeLogAdmission
{
    /// <summary>Space is reserved. The append must follow.</summary>
    Admitted,

    /// <summary>A new file is being prepared. Retry after <see cref="NodeLog.SpaceChanged"/>.</summary>
    Wait,

    /// <summary>The disk is full. Fail the request with a retriable error.</summary>
    NoSpace,

    /// <summary>The log has failed or is closed.</summary>
    Closed,
}

/// <summary>The state of a group in the metadata when the log is recovered.</summary>
/// <param name="TieredEnd">The end offset in the lease row. Everything below it is in objects.</param>
/// <param name="Epoch">The epoch in the lease row. No record of the group can have a later one.</param>
/// <param name="Deleted">The topic is deleted. Recovery drops its batches.</param>
public readonly record struct KnownGroup(long TieredEnd, long Epoch, bool Deleted);

/// <summary>A recovered batch that is not tiered yet. The receiver owns one reference to the buffer of <see cref="Batch"/>.</summary>
/// <param name="Epoch">The lease epoch in which it got its offsets.</param>
/// <param name="BaseOffset">Offset of its first record.</param>
/// <param name="Count">Number of its offsets.</param>
/// <param name="Batch">The encoded batch.</param>
public readonly record struct RecoveredBatch(long Epoch, long BaseOffset, int Count, BufferSlice Batch);
