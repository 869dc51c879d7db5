using StreamHouse.Broker.NodeLogs;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Durabilities;

/// <summary>A batch is durable when a majority of the partition's replicas has synced it. It is uploaded later, in a large object.</summary>
/// <param name="log">The log of one writer. Null for the rules alone, which admit no batch.</param>
internal sealed class QuorumDurability(IReplicatedLog? log) : DurabilityRules
{
    public static readonly QuorumDurability Rules = new(log: null);

    public override AckDurability Acknowledged => AckDurability.Quorum;

    public override bool WaitsForUpload => false;

    public override bool CanMove => false;

    public override bool UsesNodeLog => false;

    public override bool IsReplicated => true;

    public override int BatchBytesMax(NodeLog nodeLog) => log?.BatchBytesMax ?? 0;

    public override bool HasInSync(int replicasMin) => log?.HasInSync(replicasMin) ?? false;

    // An election needs only a short stall, and drops all that the majority lacks.
    public override bool AnswersEarly(Acks acks, TopicConfig config) =>
        acks == Acks.None || (IsAsynchronous(acks, config) && log is { HearsMajority: true });

    public override NodeLogAdmission Admit(NodeLog nodeLog, int bytes, bool reserve) => log?.Admit() ?? NodeLogAdmission.Closed;

    public override void Write(NodeLog nodeLog, NodeLogEntry batch)
    {
        Invariant.Check(log is not null, "Only a writer with a Raft log admits a quorum batch.", nodeLog.Latch);
        log.Append(batch);
    }

    public override long UploadableEnd(long highWatermark, long end) => highWatermark;

    public override void Release(NodeLog nodeLog, long group, long endOffset)
    {
        Invariant.Check(log is not null, "Only a writer with a Raft log uploads quorum batches.", nodeLog.Latch);
        log.MarkTiered(endOffset);
    }
}

/// <summary>A partition's Raft log, as the writer of one epoch uses it. Thread-safe.</summary>
internal interface IReplicatedLog
{
    /// <summary>The largest batch that fits into an entry.</summary>
    int BatchBytesMax { get; }

    /// <summary>Whether a majority has just been heard, so that no election seems to be under way.</summary>
    bool HearsMajority { get; }

    /// <summary>See <see cref="DurabilityRules.HasInSync"/>.</summary>
    bool HasInSync(int replicasMin);

    /// <summary>Whether the log takes another batch now.</summary>
    NodeLogAdmission Admit();

    /// <summary>Replicates a batch. It becomes durable, or the writer is closed.</summary>
    void Append(NodeLogEntry batch);

    /// <summary>Lets the replicas drop the batches that the manifest has.</summary>
    void MarkTiered(long endOffset);
}
