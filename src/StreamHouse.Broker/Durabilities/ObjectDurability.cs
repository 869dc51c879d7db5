using StreamHouse.Broker.NodeLogs;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Durabilities;

/// <summary>A batch is durable when the manifest refers to its object. Until then it is only in memory.</summary>
internal sealed class ObjectDurability : DurabilityRules
{
    public static readonly ObjectDurability Rules = new();

    public override AckDurability Acknowledged => AckDurability.Object;

    public override bool WaitsForUpload => true;

    public override bool CanMove => true;

    public override bool UsesNodeLog => false;

    public override bool IsReplicated => false;

    public override bool HasInSync(int replicasMin) => true;

    public override bool AnswersEarly(Acks acks, TopicConfig config) => IsAsynchronous(acks, config);

    public override int BatchBytesMax(NodeLog nodeLog) => int.MaxValue;

    public override NodeLogAdmission Admit(NodeLog nodeLog, int bytes, bool reserve) => NodeLogAdmission.Admitted;

    public override void Write(NodeLog nodeLog, NodeLogEntry batch)
    {
        // The upload takes the batch from the tail.
    }

    public override long UploadableEnd(long highWatermark, long end) => end;

    public override void Release(NodeLog nodeLog, long group, long endOffset)
    {
        // Nothing was written.
    }
}
