using StreamHouse.Simulation.Mutations.Patching;
using static StreamHouse.Simulation.Mutations.EngineBreak;

namespace StreamHouse.Simulation.Mutations;

/// <summary>The deliberate breaks that show only where features meet.</summary>
internal static class MixedBreaks
{
    private const string Mixed = "mixed without queues";
    private const string Failovers = "mixed failovers";

    public static IReadOnlyList<Patch> Patches { get; } =
    [
        new(SkipFingerprint, "HistoryCheck", "found == Likeness.Other", "false"),
        new(SkipFingerprint, "HistoryCheck", "found is Likeness.Same or Likeness.Removed or Likeness.Shorter", "true"),
        new(AnswerKafkaAcksOneEarly, "DurabilityRules", "config.HasAsyncWrites", "true"),
        new(TrustCopiedRegion, "ReplicaIds", "config.Merge != MergeKind.Lww", "false"),
        new(TrustCopiedRegion, "ReplicaIds", "r.Replica == lost", "false"),
        new(WipeWithoutCopies, "StopCheck", "CheckCopies(node)", "null"),
        new(IgnorePausedCleanup, "FollowedSettings", "setting.Name is TopicConfig.PartitionerName or TopicConfig.CleanupPausedName",
            "setting.Name is TopicConfig.PartitionerName"),
        new(DropOffsetsAtReset, "MirrorRestarts", "?? topic, ct, «kept»);", "null"),
        new(PromoteWithoutSchemas, "Promoter", "await schemas.CatchUpAsync(mirror.Link, mirror.Source, mirror.Topic, ct)", "null"),
        new(ForgetJoinedEnd, "ChildGate", "_joined?.Find(child)", "null"),
        new(RestartUnderMembers, "MirrorRestarts", "StoredReaders.Reads(g, topic.Name)", "false"),
        new(FollowRolledBackNodes, "RosterBook", "$\"{problem} {advice}\"",
            "problem == Verdicts.Contradicted ? NodeRefusedException.StartAnew : problem + ' ' + advice"),
        new(IgnoreQueueDefaults, "QueueServices", "QueueRules.Of(Cluster.Settings.Groups, group, known)",
            "new QueueRules(Cluster.Settings.Groups.Of(group))"),
        new(IgnoreSchedules, "RecordAdmission", "rules.DelayMaxMs > 0", "false"),
        new(MirrorWithoutQueueSettings, "QueueSettingsCopier", "!snapshot.HasQueues", "true"),
        new(MirrorWithoutDeadRecords, "DeadRecordCopier", "services.KnowsCopiedDead()", "false"),
        new(KeepQueueSettingsOfDeletedTopic, "SqlMetadataStore", "QueueSettingSql.Release(s, topic)", "true"),
        new(UndeleteWithoutQueueSettings, "QueueCopySql", "QueueSettingSql.Unpack(session, group, branch);", ""),
    ];

    public static IReadOnlyList<DeliberateBreak> All { get; } =
    [
        DeliberateBreak.Engine(SkipFingerprint, "goes on copying after its source has come back from a copy", Mixed, 30, 400),
        DeliberateBreak.Engine(TrustCopiedRegion, "keeps the replica id of a region that has come back from a copy", Mixed, 1, 100),
        DeliberateBreak.Engine(AnswerKafkaAcksOneEarly, "answers Kafka's acks=1 from memory", Mixed, 1, 10),
        DeliberateBreak.Engine(WipeWithoutCopies, "allows a wipe without counting the copies of objects", "mixed wipes", 14, 40),
        DeliberateBreak.Engine(IgnorePausedCleanup, "lets a mirror expire what its source protects", Mixed, 13, 100),
        DeliberateBreak.Engine(DropOffsetsAtReset, "drops the offsets of local groups in a reset", Mixed, 28, 200),
        DeliberateBreak.Engine(PromoteWithoutSchemas, "promotes a mirror before its schemas are copied", Mixed, 5, 300),
        DeliberateBreak.Engine(ForgetJoinedEnd, "lets a new group skip the records of a waiting child", Mixed, 18, 100),
        DeliberateBreak.Engine(RestartUnderMembers, "replaces a mirror under the members that read it", Mixed, 11, 200),
        DeliberateBreak.Engine(FollowRolledBackNodes, "lets a node follow a majority that was rolled back", "mixed snapshots", 1, 40),
        DeliberateBreak.Engine(IgnoreQueueDefaults, "gives each queue Kafka's defaults", Failovers, 1, 20),
        DeliberateBreak.Engine(IgnoreSchedules, "delivers a scheduled record at once", Failovers, 1, 20),
        DeliberateBreak.Engine(MirrorWithoutQueueSettings, "promotes a queue without its settings", Failovers, 1, 20),
        DeliberateBreak.Engine(MirrorWithoutDeadRecords, "promotes a queue without its dead records", Failovers, 1, 20),
        DeliberateBreak.Engine(KeepQueueSettingsOfDeletedTopic, "keeps the settings of a deleted topic's queue", Failovers, 1, 20),
        DeliberateBreak.Engine(UndeleteWithoutQueueSettings, "undeletes a queue without its settings", Failovers, 1, 20),
    ];
}
