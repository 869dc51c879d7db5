using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Queues;

/// <summary>
/// Work queues: Kafka's share groups over ordinary topics. Any server serves all methods, and forwards to the partitions' leaders. Each change is
/// stored before its caller learns of it. See docs/internals/queues.md.
/// </summary>
public interface IQueues
{
    /// <summary>
    /// Applies the request's settlements, and then takes records or waits for some. It never creates a queue. Errors of partitions are in the
    /// result. The token only ends the wait.
    /// </summary>
    Task<TakeResult> TakeAsync(TakeRequest request, CancellationToken ct);

    /// <summary>Returns an outcome for each settlement. After a retriable error, that settlement may have taken effect.</summary>
    Task<IReadOnlyList<BrokerErrorCode>> SettleAsync(string group, IReadOnlyList<Settlement> settlements, CancellationToken ct);

    /// <summary>Creates a queue at its group's <c>share.auto.offset.reset</c>. Returns false if it exists.</summary>
    /// <exception cref="BrokerException">
    /// <see cref="BrokerErrorCode.InconsistentGroupProtocol"/> for a consumer group, or <see cref="BrokerErrorCode.UpgradeNeeded"/>.
    /// </exception>
    Task<bool> CreateAsync(string group, TopicId topic, CancellationToken ct);

    /// <summary>Like <see cref="CreateAsync"/>, but the group must still have these rows of settings. A deletion may have removed them.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.Overloaded"/> if one is missing.</exception>
    Task<bool> CreateWithAsync(string group, TopicId topic, IReadOnlyList<string> settings, CancellationToken ct);

    /// <summary>Describes queues, ordered by group and topic. Null matches all.</summary>
    Task<IReadOnlyList<QueueStatus>> ListAsync(string? group, TopicId? topic, CancellationToken ct);

    /// <summary>Returns <see cref="Mirrors.LinkFacts.DeadRecords"/> for the group's queues whose topics the caller may see.</summary>
    Task<string> DescribeDeadAsync(string group, Func<string, bool> maySee, CancellationToken ct);

    /// <summary>Returns an offset for each partition. <paramref name="start"/> is a time in ms since 1970, or a <see cref="QueueStart"/>.</summary>
    Task<IReadOnlyDictionary<int, long>> FindStartsAsync(string group, TopicId topic, long start, CancellationToken ct);

    /// <summary>
    /// Starts partitions anew at these offsets, without locks, counts or dead records. A negative offset stands for the group's
    /// <c>share.auto.offset.reset</c>. A missing queue is created.
    /// </summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.GroupNotEmpty"/>, or an error of <see cref="CreateAsync"/>.</exception>
    Task ResetAsync(string group, TopicId topic, IReadOnlyDictionary<int, long> offsets, CancellationToken ct);

    /// <summary>Like <see cref="ResetAsync"/>, but a missing queue is refused with <see cref="BrokerErrorCode.UnknownQueue"/>.</summary>
    Task ResetExistingAsync(string group, TopicId topic, IReadOnlyDictionary<int, long> offsets, CancellationToken ct);

    /// <summary>Deletes a group's queue of one topic. Without a topic, it deletes the group with all its queues.</summary>
    /// <remarks>A deleted group takes its queue settings along, unless it has Kafka's defaults. Kafka keeps them.</remarks>
    /// <exception cref="BrokerException">
    /// <see cref="BrokerErrorCode.GroupNotEmpty"/>, <see cref="BrokerErrorCode.GroupNotFound"/> or <see cref="BrokerErrorCode.UnknownQueue"/>.
    /// </exception>
    Task DeleteAsync(string group, TopicId? topic, CancellationToken ct);

    /// <summary>Like <see cref="DeleteAsync"/>, but a group's last queue takes the group and its queue settings along, in one transaction.</summary>
    Task RemoveAsync(string group, TopicId topic, CancellationToken ct);

    /// <summary>
    /// Makes the dead and expired records from one offset through another ready again. Returns their number. One that the log has lost needs a
    /// letter with its copy, and otherwise stays as it is.
    /// </summary>
    Task<long> RedriveAsync(string group, TopicPartition partition, long first, long last, CancellationToken ct);

    /// <summary>Forgets the dead and expired records from one offset through another. Returns their number. Their letters stay.</summary>
    Task<long> DiscardAsync(string group, TopicPartition partition, long first, long last, CancellationToken ct);
}
