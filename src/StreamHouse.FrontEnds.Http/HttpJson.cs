using System.Text.Json.Serialization;
using StreamHouse.FrontEnds.Http.Browsing;
using StreamHouse.FrontEnds.Http.Cluster;
using StreamHouse.FrontEnds.Http.Consume;
using StreamHouse.FrontEnds.Http.Elasticity;
using StreamHouse.FrontEnds.Http.Events;
using StreamHouse.FrontEnds.Http.Groups;
using StreamHouse.FrontEnds.Http.Home;
using StreamHouse.FrontEnds.Http.Mirrors;
using StreamHouse.FrontEnds.Http.Offsets;
using StreamHouse.FrontEnds.Http.Problems;
using StreamHouse.FrontEnds.Http.Produce;
using StreamHouse.FrontEnds.Http.Queues;
using StreamHouse.FrontEnds.Http.Recovery;
using StreamHouse.FrontEnds.Http.Segments;
using StreamHouse.FrontEnds.Http.Status;
using StreamHouse.FrontEnds.Http.Topics;
using StreamHouse.Services.Inspection;

namespace StreamHouse.FrontEnds.Http;

/// <summary>JSON serialization of the API's documents, generated at build time. It rejects unknown fields.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    NumberHandling = JsonNumberHandling.Strict,
    RespectNullableAnnotations = true,
    AllowDuplicateProperties = false)]
[JsonSerializable(typeof(AgentEvent))]
[JsonSerializable(typeof(AgentList))]
[JsonSerializable(typeof(AlterTopic))]
[JsonSerializable(typeof(ApplyReset))]
[JsonSerializable(typeof(AssignmentList))]
[JsonSerializable(typeof(Services.Auditing.AuditEntries))]
[JsonSerializable(typeof(ClusterDetails))]
[JsonSerializable(typeof(CommitOffsets))]
[JsonSerializable(typeof(Contracts.Diagnostics.CostReport))]
[JsonSerializable(typeof(CreateTopic))]
[JsonSerializable(typeof(DeletedRecords))]
[JsonSerializable(typeof(EventElsewhere))]
[JsonSerializable(typeof(EventGap))]
[JsonSerializable(typeof(FetchAnswer))]
[JsonSerializable(typeof(GroupDetails))]
[JsonSerializable(typeof(GroupList))]
[JsonSerializable(typeof(GroupOffsets))]
[JsonSerializable(typeof(Health))]
[JsonSerializable(typeof(HomePage))]
[JsonSerializable(typeof(LaggingGroups))]
[JsonSerializable(typeof(LagReport))]
[JsonSerializable(typeof(MemberList))]
[JsonSerializable(typeof(MovePartition))]
[JsonSerializable(typeof(ObjectMap))]
[JsonSerializable(typeof(PartitionList))]
[JsonSerializable(typeof(PreviewReset))]
[JsonSerializable(typeof(Problem))]
[JsonSerializable(typeof(ProduceAccepted))]
[JsonSerializable(typeof(ProduceAnswer))]
[JsonSerializable(typeof(ProduceBody))]
[JsonSerializable(typeof(Rebalance))]
[JsonSerializable(typeof(RebalancePlan))]
[JsonSerializable(typeof(RecordLookup))]
[JsonSerializable(typeof(RecordLookupAnswer))]
[JsonSerializable(typeof(RecordMasksBody))]
[JsonSerializable(typeof(RecordPage))]
[JsonSerializable(typeof(RecordReplay))]
[JsonSerializable(typeof(RecordReplayAnswer))]
[JsonSerializable(typeof(RecordRulesAnswer))]
[JsonSerializable(typeof(RecordSchemaBody))]
[JsonSerializable(typeof(RecoverPartition))]
[JsonSerializable(typeof(RecoveryPlan))]
[JsonSerializable(typeof(ReplicaList))]
[JsonSerializable(typeof(ReplicaTarget))]
[JsonSerializable(typeof(TopicFactor))]
[JsonSerializable(typeof(ElectLeaders))]
[JsonSerializable(typeof(ElectionList))]
[JsonSerializable(typeof(ResetPlan))]
[JsonSerializable(typeof(SegmentList))]
[JsonSerializable(typeof(ServerStatus))]
[JsonSerializable(typeof(SharedSettings))]
[JsonSerializable(typeof(TopicDetails))]
[JsonSerializable(typeof(TopicList))]
[JsonSerializable(typeof(TopicOffsets))]
[JsonSerializable(typeof(TopicSettingList))]
[JsonSerializable(typeof(int))]
[JsonSerializable(typeof(long))]
[JsonSerializable(typeof(string))]
[JsonSerializable(typeof(CheckpointList))]
[JsonSerializable(typeof(DeletedTopicList))]
[JsonSerializable(typeof(BranchList))]
[JsonSerializable(typeof(NewBranch))]
[JsonSerializable(typeof(BranchDetails))]
[JsonSerializable(typeof(NewMirror))]
[JsonSerializable(typeof(NewFailback))]
[JsonSerializable(typeof(NewMirrorLimit))]
[JsonSerializable(typeof(NewPromotion))]
[JsonSerializable(typeof(MirrorList))]
[JsonSerializable(typeof(CreatedMirrors))]
[JsonSerializable(typeof(RestartedMirror))]
[JsonSerializable(typeof(DeletedMirror))]
[JsonSerializable(typeof(NewSplit))]
[JsonSerializable(typeof(AcceptedSplit))]
[JsonSerializable(typeof(SplitList))]
[JsonSerializable(typeof(UnorderedPermission))]
[JsonSerializable(typeof(NewQueue))]
[JsonSerializable(typeof(QueueReceive))]
[JsonSerializable(typeof(QueueRecords))]
[JsonSerializable(typeof(QueueReceipts))]
[JsonSerializable(typeof(ReceiptOutcomes))]
[JsonSerializable(typeof(QueueRedrive))]
[JsonSerializable(typeof(RedrivenRecords))]
[JsonSerializable(typeof(DiscardedRecords))]
[JsonSerializable(typeof(QueueReset))]
internal sealed partial class HttpJson : JsonSerializerContext;
