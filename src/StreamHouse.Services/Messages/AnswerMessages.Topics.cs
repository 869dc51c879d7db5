using Riok.Mapperly.Abstractions;
using StreamHouse.Client;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Recovery;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Inspection;
using StreamHouse.Services.Security.Limits;
using V1 = StreamHouse.Rpc.V1;

namespace StreamHouse.Services.Messages;

// Topics, their objects and checkpoints, groups, queues and quotas.
internal static partial class AnswerMessages
{
    [MapperIgnoreTarget("LeaderAddress")]
    [MapperIgnoreTarget("LeaderZone")]
    [MapperIgnoreTarget("LeaderName")]
    public static partial V1.PartitionState ToMessage(this PartitionRow source);

    [MapProperty("Child", "Partition")]
    [MapProperty("StartedAt", "StartedMs")]
    [MapProperty("OpenedAt", "OpenedMs")]
    public static partial V1.ChildPartition ToMessage(this PartitionSplit source);

    [MapProperty("Default", "DefaultValue")]
    public static partial V1.ListTopicSettingsResponse.Types.Setting ToMessage(this TopicSettingInfo source);

    public static partial V1.MapObjectsResponse ToMessage(this ObjectMapInfo source);

    [MapProperty("CommittedAt", "CommittedMs")]
    private static partial V1.MapObjectsResponse.Types.StoredObject ToMessage(ObjectMapObject source);

    [MapProperty("TakenAt", "TakenAtMs")]
    public static partial V1.MetadataCheckpoint ToMessage(this CheckpointInfo source);

    [MapProperty("Window", "WindowMs")]
    [MapProperty("BackupAt", "BackupAtMs")]
    public static partial V1.ListCheckpointsResponse ToMessage(this RecoveryStatus source);

    [MapProperty("DeletedAt", "DeletedAtMs")]
    public static partial V1.RecoverableTopic ToMessage(this DeletedTopicEntry source);

    [MapProperty("Topic.Name", "Topic")]
    [MapProperty("Topic.Partitions", "Partitions")]
    [MapProperty("Incomplete", "IncompletePartitions")]
    public static partial V1.BranchTopicResponse ToMessage(this BranchResult source);

    public static partial V1.ListMembersResponse.Types.Member ToMessage(this MemberSummary source);

    [MapProperty("Partition.Topic", "Topic")]
    [MapProperty("Partition.Partition", "Partition")]
    public static partial V1.WaitingPartition ToMessage(this WaitingPartitionInfo source);

    public static partial V1.GetGroupLagResponse ToMessage(this LagReport source);

    public static partial V1.PreviewResetResponse ToMessage(this ResetPlan source);

    [MapProperty("From", "FromOffset")]
    [MapProperty("To", "ToOffset")]
    private static partial V1.ResetMove ToMessage(OffsetMove source);

    [MapProperty("Topic.Name", "Topic")]
    [MapperIgnoreTarget("Settings")]
    public static partial V1.QueueDescription ToMessage(this QueueStatus source);

    public static partial V1.QuotaTarget ToMessage(this QuotaEntity source);
}
