using System.Text.Json.Serialization;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Metadata;

/// <summary>The state of queues. Groups have their stored ids, which begin with their agent group.</summary>
public interface IQueueStore
{
    /// <summary>Lists the rows of live topics. Null matches all. An added partition has no row until its first load.</summary>
    Task<IReadOnlyList<QueueRow>> ListQueuesAsync(string? group, TopicId? topic, CancellationToken ct);

    /// <summary>Reads a partition's state for its leader, and raises the version, so that no earlier leader can write.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.NotLeader"/> or <see cref="BrokerErrorCode.UnknownQueue"/>.</exception>
    Task<QueueLoad> LoadQueueAsync(QueueClaim claim, CancellationToken ct);

    /// <summary>Stores each write whose version is still that of its row, and raises that version by one. Returns which were stored.</summary>
    Task<IReadOnlyList<bool>> WriteQueuesAsync(IReadOnlyList<QueueWrite> writes, CancellationToken ct);

    /// <summary>
    /// Creates a queue if it is missing, and resets partitions. Returns whether it was missing. See <see cref="IQueues.ResetAsync"/>.
    /// </summary>
    Task<bool> StartQueueAsync(QueueStarts starts, CancellationToken ct);

    /// <summary>See <see cref="IQueues.DeleteAsync"/>. The deletion is counted in the cluster's setting <paramref name="resetsName"/>.</summary>
    Task DeleteQueuesAsync(string group, TopicId? topic, string resetsName, CancellationToken ct);

    /// <summary>
    /// Deletes one queue, like <see cref="DeleteQueuesAsync"/>. If it was the last, the group and the cluster's <paramref name="settings"/> go too.
    /// </summary>
    Task RemoveQueueAsync(string group, TopicId topic, IReadOnlyList<string> settings, string resetsName, CancellationToken ct);
}

/// <summary>The stored summary of one partition of a queue.</summary>
/// <param name="Group">The group's stored id.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Version">Changes with each load and write.</param>
/// <param name="Epoch">The lease epoch in which the offsets were valid. 0 if it is unknown.</param>
/// <param name="Cursor">No take has reached the offsets from this one on.</param>
/// <param name="StartOffset">The lowest open offset, or the cursor.</param>
/// <param name="Counts">The records below the cursor.</param>
/// <param name="IsFull">Whether the cursor has stopped at a limit.</param>
public sealed record QueueRow(
    string Group, TopicPartition Partition, long Version, long Epoch, long Cursor, long StartOffset, QueueCounts Counts, bool IsFull)
{
    /// <summary>Whether it follows the source of a mirror. The first take ends that.</summary>
    /// <remarks>A write never begins it. There, true means that the write has no take, although it may hold records from before a failback.</remarks>
    public bool IsCopied { get; init; }
}

/// <summary>The encoded ranges of 512 offsets. Without bytes, a write deletes the page.</summary>
public sealed record StoredPage(long Number, byte[] Ranges);

/// <summary>A row's new values with its present version, and the pages that have changed.</summary>
public sealed record QueueWrite(QueueRow Row, IReadOnlyList<StoredPage> Pages);

/// <summary>A leader's lease, and a random version for a row that is missing.</summary>
public sealed record QueueClaim(string Group, TopicPartition Partition, long Epoch, Guid Holder, long NewVersion);

/// <summary>A partition's state. Its leader must know the settings of <paramref name="ClusterVersion"/> before it uses the state.</summary>
public sealed record QueueLoad(QueueRow Row, IReadOnlyList<StoredPage> Pages, long ClusterVersion);

/// <summary>Where the partitions of a queue begin.</summary>
/// <param name="Group">The group's stored id.</param>
/// <param name="Topic">The topic.</param>
/// <param name="Offsets">An offset for each partition.</param>
/// <param name="Reset">The partitions that begin there even if the queue exists.</param>
/// <param name="NewVersion">A random version for new rows.</param>
/// <param name="ResetsName">The cluster's setting that counts resets.</param>
public sealed record QueueStarts(
    string Group, TopicId Topic, IReadOnlyList<long> Offsets, IReadOnlyList<int> Reset, long NewVersion, string ResetsName)
{
    /// <summary>Whether the store refuses a missing queue with <see cref="BrokerErrorCode.UnknownQueue"/>. Otherwise it creates the queue.</summary>
    /// <remarks>An older Raft leader refuses this field and the next, so they are sent only if they are set.</remarks>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool MustExist { get; init; }

    /// <summary>The cluster's settings that must exist. Otherwise the store refuses with <see cref="SettingsGone"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyList<string>? NeededSettings { get; init; }

    /// <summary>The failure of a creation whose settings were removed meanwhile.</summary>
    public static BrokerException SettingsGone() =>
        new(BrokerErrorCode.Overloaded, "Settings of the group have just been deleted, so the queue was not created. Retry.");
}
