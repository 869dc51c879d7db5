using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Partitions;

/// <summary>When the broker answers an append.</summary>
public enum Acks
{
    /// <summary>The front end sends no answer. The result still says whether the batch was sequenced or refused.</summary>
    None = 0,

    /// <summary>Once the leader has sequenced the batch in memory. A quorum leader that has not just heard its majority waits for it.</summary>
    Leader = 1,

    /// <summary>
    /// Kafka's acks=1, which is the default of some clients. It waits like <see cref="All"/> on every kind of topic, but ignores
    /// min.insync.replicas. With <see cref="TopicConfig.HasAsyncWrites"/>, it equals <see cref="Leader"/>.
    /// </summary>
    LeaderOrMajority = 2,

    /// <summary>Once the batch is as durable as the topic promises.</summary>
    All = -1,
}

/// <summary>How durable an acknowledged batch was when the answer was made.</summary>
public enum AckDurability
{
    /// <summary>In the leader's memory: lost with the process.</summary>
    Eventual,

    /// <summary>Synced in the leader's node log.</summary>
    Local,

    /// <summary>Stored as an object and committed under the lease epoch.</summary>
    Object,

    /// <summary>Synced by a majority of the partition's replicas.</summary>
    Quorum,
}

/// <summary>One record batch for one partition.</summary>
/// <param name="Partition">The partition to append to.</param>
/// <param name="Batch">
/// Exactly one RecordBatch v2. The broker retains the buffer while it needs it, and writes the base offset and leader epoch into it. The caller must
/// not touch the bytes after the call; it may release its own reference at any time.
/// </param>
/// <param name="Acks">When to answer.</param>
public readonly record struct AppendRequest(TopicPartition Partition, BufferSlice Batch, Acks Acks)
{
    /// <summary>The span of the server that has forwarded the batch, or null.</summary>
    public RemoteSpan? Hop { get; init; }

    /// <summary>The batch's trace in this process. The engine sets it for sampled batches.</summary>
    public IAppendTrace? Trace { get; init; }

    /// <summary>The transaction of a transactional batch. Other batches ignore it.</summary>
    public TransactionClaim? Transaction { get; init; }

    /// <summary>The check of <see cref="Transaction"/>. The leader starts it unless the transaction is already open in the partition.</summary>
    internal Task<ClaimVerdict>? Verdict { get; init; }

    /// <summary>The second check of a batch that names a schema which the leader lacked. Its result is the refusal, or null.</summary>
    internal TaskCompletionSource<AppendResult?>? Recheck { get; init; }

    /// <summary>Whether one of the two checks has no result yet.</summary>
    internal bool AwaitsCheck => Verdict is { IsCompleted: false } || Recheck is { Task.IsCompleted: false };

    /// <summary>When the batch reached its partition, as a timestamp of the engine's clock.</summary>
    internal long? ArrivedAt { get; init; }

    /// <summary>The size that the batch has without compression, header included. The engine measures it.</summary>
    internal int UncompressedBytes { get; init; }

    /// <summary>Whether the engine stores the records elsewhere if the partition refuses their moved keys for ever.</summary>
    internal bool IsLate { get; init; }

    /// <summary>The idempotent producer from whose late batch the engine has made this one for a child. Otherwise null.</summary>
    internal long? LateProducerId { get; init; }

    /// <summary>The splits up to this number of partitions were applied to the batch's keys.</summary>
    internal int KeysCheckedFor { get; init; }

    /// <summary>The number of partitions after the first split that moves a key of the batch. 0 if none does.</summary>
    internal int KeyMovedAt { get; init; }
}

/// <summary>The result of an append.</summary>
/// <param name="Error">None if the batch was acknowledged.</param>
/// <param name="Message">The reason for a refusal, for people; otherwise null.</param>
/// <param name="BaseOffset">Offset of the first record, or -1 if the batch was refused. For a duplicate, the offset of the original.</param>
/// <param name="RecordCount">Number of offsets the batch takes.</param>
/// <param name="LogAppendTimeMs">The broker's timestamp if the topic uses LogAppendTime, otherwise -1.</param>
/// <param name="LogStartOffset">The partition's log start.</param>
/// <param name="LeaderEpoch">The epoch the batch was sequenced under.</param>
/// <param name="Durability">How durable the batch is.</param>
public readonly record struct AppendResult(
    BrokerErrorCode Error,
    string? Message,
    long BaseOffset,
    int RecordCount,
    long LogAppendTimeMs,
    long LogStartOffset,
    long LeaderEpoch,
    AckDurability Durability)
{
    /// <summary>The records that caused the refusal; null if the batch as a whole is at fault.</summary>
    public IReadOnlyList<InvalidRecord>? InvalidRecords { get; init; }

    /// <summary>Measures the append until its response. Null for a refusal, and for a duplicate of a durable batch.</summary>
    public IAppendTiming? Timing { get; init; }

    /// <summary>Creates a refusal.</summary>
    public static AppendResult Refused(BrokerErrorCode error, string message) => new(error, message, -1, 0, -1, -1, -1, AckDurability.Eventual);
}
