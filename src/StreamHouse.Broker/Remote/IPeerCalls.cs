using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Witnesses;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Remote;

/// <summary>Sends requests to other processes of the cluster. <see cref="PeerRequests"/> serves them there.</summary>
public interface IPeerCalls : IWitnessCalls, ILeaderCalls
{
    /// <summary>
    /// Sends a batch to the process that leads its partition. The buffer is read until the task completes, which happens even if no answer comes.
    /// </summary>
    Task<PeerAnswer> AppendAsync(ClusterNode leader, in PeerAppend append);

    /// <summary>Waits until the end of one of these partitions differs from the end that the caller knows.</summary>
    /// <param name="leader">The process that leads them.</param>
    /// <param name="known">The partitions, with the ends that the caller knows.</param>
    /// <param name="wait">The longest wait.</param>
    /// <returns>The partitions whose end differs, or that have acknowledged records above it. Null if the process did not answer.</returns>
    Task<IReadOnlyList<PartitionNews>?> AwaitNewsAsync(ClusterNode leader, IReadOnlyList<KnownEnd> known, TimeSpan wait);

    /// <summary>Sends a request of a consumer group to its coordinator, once.</summary>
    /// <exception cref="BrokerException">The process refused the request, or did not answer.</exception>
    Task<T> AskGroupAsync<T>(ClusterNode coordinator, GroupCall<T> call, CancellationToken ct);

    /// <summary>Runs a request of a queue at its partitions' leader. After <see cref="BrokerErrorCode.TimedOut"/> the outcome is unknown.</summary>
    Task<QueueAnswer> AskQueueAsync(ClusterNode leader, QueueCall call, CancellationToken ct) =>
        throw new BrokerException(BrokerErrorCode.InvalidRequest, "These connections carry no requests of queues.");

    /// <summary>Asks a server about the clients of a split topic. Waits 2 s at most.</summary>
    /// <exception cref="BrokerException">The process did not answer, or has an older version.</exception>
    Task<SplitAnswer> AskSplitAsync(ClusterNode server, SplitCall call) =>
        throw new BrokerException(BrokerErrorCode.InvalidRequest, "These connections carry no requests of splits.");

    /// <summary>See <see cref="IPartitions.ListProducersAsync"/>.</summary>
    /// <exception cref="BrokerException">The process refused the request, or did not answer.</exception>
    Task<IReadOnlyList<ProducerEntry>> ListProducersAsync(ClusterNode leader, TopicPartition partition, CancellationToken ct);

    /// <summary>See <see cref="PeerRequests.WriteMarkerAsync"/>.</summary>
    /// <exception cref="BrokerException">The process refused the request, or did not answer.</exception>
    Task WriteMarkerAsync(ClusterNode leader, TopicPartition partition, TransactionMarker marker, CancellationToken ct);

    /// <summary>See <see cref="PeerRequests.ClaimAsync"/>. Waits 2 s at most.</summary>
    /// <exception cref="BrokerException">The process refused the request, or did not answer.</exception>
    Task<int> ClaimAsync(ClusterNode coordinator, PartitionClaim claim, CancellationToken ct) =>
        throw new BrokerException(BrokerErrorCode.InvalidRequest, "These connections carry no claims.");

    /// <summary>See <see cref="IPartitions.DeleteRecordsAsync"/>.</summary>
    /// <exception cref="BrokerException">The process refused the request, or did not answer.</exception>
    Task<long> DeleteRecordsAsync(ClusterNode leader, TopicPartition partition, long offset, CancellationToken ct);

    /// <summary>
    /// Makes a process read the topics from the metadata. Waits a second at most and ignores failures, because the process also polls.
    /// </summary>
    Task RefreshTopicsAsync(ClusterNode server);

    /// <summary>Sends a question to <see cref="PeerRequests.Replicas"/>. Returns null after a failure, a cancellation, or 2 s.</summary>
    Task<byte[]?> AskReplicasAsync(ClusterNode node, byte[] question, CancellationToken ct);

    /// <summary>Closes the connections to processes that have left the cluster.</summary>
    void Forget(Func<Guid, bool> hasLeft);
}

/// <summary>A partition in which a producer has begun to write within a transaction.</summary>
public readonly record struct PartitionClaim(string TransactionalId, long ProducerId, short ProducerEpoch, TopicPartition Partition);

/// <summary>A batch for the leader of its partition.</summary>
/// <param name="Request">The batch.</param>
/// <param name="Attempt">
/// Increases each time the sender restarts after a refusal. After one refusal, the leader refuses the rest of the attempt, so that no batch
/// overtakes a refused one.
/// </param>
/// <param name="Position">
/// Number of batches before this one in the attempt. The leader refuses a batch if one before it is missing, because the connection may have lost it.
/// </param>
/// <param name="Missing">An earlier batch of the same producer that was refused and that the producer has not resent yet, or null.</param>
public readonly record struct PeerAppend(AppendRequest Request, int Attempt, int Position, RefusedBatch? Missing)
{
    /// <summary>
    /// The leader epoch for which it is sent. A batch from a broken connection can arrive very late, when later ones are stored under another epoch.
    /// </summary>
    public long Epoch { get; init; }

    /// <summary>
    /// Set if the sender has stored consecutive batches itself. <see cref="Request"/> then has only their headers, and the answer is that of the
    /// first batch. A reference is sent once: any retry has the batches themselves.
    /// </summary>
    public SliceReference? Reference { get; init; }

    /// <summary>Whether an error says that the batch was not stored and that the sender must look for the leader.</summary>
    internal static bool EndsAttempt(BrokerErrorCode error) =>
        error is BrokerErrorCode.NotLeader or BrokerErrorCode.Fenced or BrokerErrorCode.ShuttingDown;
}

/// <summary>The outcome of a batch that was meant for another process.</summary>
/// <param name="Arrival">Whether there is an answer.</param>
/// <param name="Result">The answer, or a refusal that says why there is none.</param>
public readonly record struct PeerAnswer(PeerArrival Arrival, AppendResult Result)
{
    /// <summary>Where the leader's time went. Zero if it did not say.</summary>
    public AppendSteps LeaderSteps { get; init; }
}

/// <summary>Whether a request reached another process.</summary>
public enum PeerArrival
{
    /// <summary>The process has answered.</summary>
    Answered,

    /// <summary>The request was not sent.</summary>
    NotSent,

    /// <summary>The request was sent, but no answer came. It may have taken effect.</summary>
    Unknown,
}

/// <summary>News of a partition.</summary>
/// <param name="Status">Its marks. The log end is that of the acknowledged records, which need not be committed yet.</param>
/// <param name="Slices">The slices after the end that the caller knows. Empty if the caller must read them from the metadata.</param>
public readonly record struct PartitionNews(PartitionStatus Status, IReadOnlyList<SegmentRow> Slices);

/// <summary>The end of a log, as a reader knows it.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="EndOffset">The offset after the last readable record.</param>
public readonly record struct KnownEnd(TopicPartition Partition, long EndOffset);
