using StreamHouse.Broker.NodeLogs;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Durabilities;

/// <summary>
/// Everything in which the durabilities differ. Each durability has one type. The members are abstract, so that a new type must
/// decide each of them.
/// </summary>
internal abstract class DurabilityRules
{
    /// <summary>What the acknowledgement of a durable batch names.</summary>
    public abstract AckDurability Acknowledged { get; }

    /// <summary>
    /// Whether a batch becomes durable by the commit of its object. Producers then wait for the upload. So it starts at once, its faults refuse
    /// appends, an API server may do it, and its small objects are merged later.
    /// </summary>
    public abstract bool WaitsForUpload { get; }

    /// <summary>Whether any agent of a fleet can take the lease. If not, only the process with the newest records can lead the partition.</summary>
    public abstract bool CanMove { get; }

    /// <summary>Whether batches stay in the node log until they are in objects. The lease then names that log.</summary>
    public abstract bool UsesNodeLog { get; }

    /// <summary>
    /// Whether a Raft group keeps the tail and chooses the leader. The lease row then ends below the high watermark, which only the leader knows.
    /// </summary>
    public abstract bool IsReplicated { get; }

    /// <summary>Finds the rules of a durability. No other code of the engine looks at the value.</summary>
    /// <exception cref="BrokerException">This server does not know the value.</exception>
    public static DurabilityRules Of(Durability durability) => durability switch
    {
        Durability.Local => LocalDurability.Rules,
        Durability.Object => ObjectDurability.Rules,
        Durability.Quorum => QuorumDurability.Rules,
        _ => throw new BrokerException(
            BrokerErrorCode.InvalidConfig, $"This server does not know the durability {durability}. Use 'local', 'quorum' or 'object'."),
    };

    /// <summary>The size in bytes of the largest batch that can become durable.</summary>
    public abstract int BatchBytesMax(NodeLog nodeLog);

    /// <summary>Whether this many replicas are in sync, or all that the partition has.</summary>
    public abstract bool HasInSync(int replicasMin);

    /// <summary>Whether a batch is answered now, when it gets its offset. Otherwise its answer waits until it is durable.</summary>
    public abstract bool AnswersEarly(Acks acks, TopicConfig config);

    /// <summary>Asks for the space that <see cref="Write"/> needs.</summary>
    /// <param name="nodeLog">The node log of this process.</param>
    /// <param name="bytes">The size of the batch.</param>
    /// <param name="reserve">Whether to reserve the space, or only to ask.</param>
    public abstract NodeLogAdmission Admit(NodeLog nodeLog, int bytes, bool reserve);

    /// <summary>Writes a sequenced batch to the place that keeps it until its upload.</summary>
    public abstract void Write(NodeLog nodeLog, NodeLogEntry batch);

    /// <summary>The end of the batches that may be uploaded.</summary>
    /// <param name="highWatermark">The end of the durable batches.</param>
    /// <param name="end">The end of the sequenced batches.</param>
    public abstract long UploadableEnd(long highWatermark, long end);

    /// <summary>Frees the space of written batches that are in objects now.</summary>
    /// <param name="nodeLog">The node log of this process.</param>
    /// <param name="group">The partition's number in the node log.</param>
    /// <param name="endOffset">The end of the committed slice.</param>
    public abstract void Release(NodeLog nodeLog, long group, long endOffset);

    /// <summary>Whether the producer or the topic has chosen an early answer. Kafka's acks=1 is no such choice, because it is a default.</summary>
    protected static bool IsAsynchronous(Acks acks, TopicConfig config) =>
        acks is Acks.None or Acks.Leader || (acks == Acks.LeaderOrMajority && config.HasAsyncWrites);
}
