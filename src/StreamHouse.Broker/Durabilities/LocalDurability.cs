using StreamHouse.Broker.NodeLogs;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Durabilities;

/// <summary>A batch is durable when the node log has synced it. It is uploaded later, in a large object.</summary>
internal sealed class LocalDurability : DurabilityRules
{
    public static readonly LocalDurability Rules = new();

    public override AckDurability Acknowledged => AckDurability.Local;

    public override bool WaitsForUpload => false;

    public override bool CanMove => false;

    public override bool UsesNodeLog => true;

    public override bool IsReplicated => false;

    public override bool HasInSync(int replicasMin) => true;

    public override bool AnswersEarly(Acks acks, TopicConfig config) => IsAsynchronous(acks, config);

    public override int BatchBytesMax(NodeLog nodeLog) => nodeLog.BatchBytesMax;

    public override NodeLogAdmission Admit(NodeLog nodeLog, int bytes, bool reserve) => reserve ? nodeLog.Admit(bytes) : nodeLog.Probe(bytes);

    public override void Write(NodeLog nodeLog, NodeLogEntry batch) => nodeLog.Append(batch);

    public override long UploadableEnd(long highWatermark, long end) => highWatermark;

    public override void Release(NodeLog nodeLog, long group, long endOffset) => nodeLog.MarkTiered(group, endOffset);
}
