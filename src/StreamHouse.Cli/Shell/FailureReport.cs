using StreamHouse.Client;

namespace StreamHouse.Cli.Shell;

/// <summary>Describes a failure to the user, and to scripts by the exit code.</summary>
/// <param name="ExitCode">One of <see cref="Shell.ExitCode"/>.</param>
/// <param name="Message">What happened.</param>
/// <param name="Hint">What to do next, or null.</param>
internal readonly record struct FailureReport(int ExitCode, string Message, string? Hint)
{
    /// <summary>The hint if no server answers.</summary>
    public const string StartHint =
        "Start a server with 'streamhouse', or pass the address of another one with --addr or STREAMHOUSE_ADDR.";

    /// <summary>Describes an exception. Returns null for a bug in streamctl itself.</summary>
    public static FailureReport? Of(Exception failure) => failure switch
    {
        CommandException e => new(e.ExitCode, e.Message, e.Hint),
        StreamHouseException e => new(CodeOf(e.Code), e.Message, HintFor(e)),

        // A missing assembly is a broken installation, not a wrong path.
        FileNotFoundException e when e.FileName?.Contains("Version=", StringComparison.Ordinal) == true => null,
        FileNotFoundException or DirectoryNotFoundException => new(Shell.ExitCode.NotFound, failure.Message, "Check the path."),
        UnauthorizedAccessException => new(Shell.ExitCode.Failure, failure.Message, "Check the permissions of the path, and whether it is a folder."),
        IOException or InvalidDataException => new(Shell.ExitCode.Failure, failure.Message, null),
        _ => null,
    };

    /// <summary>Returns the exit code for an error of the server or the client.</summary>
    public static int CodeOf(StreamHouseErrorCode code) => code switch
    {
        StreamHouseErrorCode.None => Shell.ExitCode.Success,
        StreamHouseErrorCode.UnknownTopic or StreamHouseErrorCode.UnknownPartition or StreamHouseErrorCode.OffsetOutOfRange
            or StreamHouseErrorCode.GroupNotFound or StreamHouseErrorCode.UnknownUser or StreamHouseErrorCode.NoCheckpoint => Shell.ExitCode.NotFound,
        StreamHouseErrorCode.Unauthenticated or StreamHouseErrorCode.TopicNotAuthorized or StreamHouseErrorCode.GroupNotAuthorized
            or StreamHouseErrorCode.ClusterNotAuthorized or StreamHouseErrorCode.TransactionalIdNotAuthorized => Shell.ExitCode.NotAllowed,
        StreamHouseErrorCode.UnknownMirror => Shell.ExitCode.NotFound,
        StreamHouseErrorCode.SubjectNotAuthorized => Shell.ExitCode.NotAllowed,
        StreamHouseErrorCode.SchemaNotFound => Shell.ExitCode.NotFound,
        StreamHouseErrorCode.InvalidSchema or StreamHouseErrorCode.IncompatibleSchema
            or StreamHouseErrorCode.SchemaChangeRefused => Shell.ExitCode.Failure,
        StreamHouseErrorCode.UnknownQueue => Shell.ExitCode.NotFound,
        StreamHouseErrorCode.InvalidRecordState or StreamHouseErrorCode.UpgradeNeeded => Shell.ExitCode.Failure,

        // The code for an unreachable server would tell a script that this cluster is down, not the source.
        StreamHouseErrorCode.LinkFailed or StreamHouseErrorCode.TopicReadOnly or StreamHouseErrorCode.KeyMoved => Shell.ExitCode.Failure,
        StreamHouseErrorCode.Unavailable or StreamHouseErrorCode.ShuttingDown => Shell.ExitCode.Unreachable,
        StreamHouseErrorCode.CorruptBatch or StreamHouseErrorCode.DataDamaged => Shell.ExitCode.Damaged,
        StreamHouseErrorCode.TopicAlreadyExists or StreamHouseErrorCode.UserAlreadyExists => Shell.ExitCode.AlreadyExists,
        StreamHouseErrorCode.InvalidTopic or StreamHouseErrorCode.InvalidPartitions or StreamHouseErrorCode.InvalidConfig
            or StreamHouseErrorCode.InvalidRequest or StreamHouseErrorCode.InvalidGroupId or StreamHouseErrorCode.InvalidSessionTimeout
            or StreamHouseErrorCode.InvalidReplicationFactor or StreamHouseErrorCode.InvalidReplicaAssignment
            or StreamHouseErrorCode.OffsetMetadataTooLarge => Shell.ExitCode.Usage,
        StreamHouseErrorCode.NotLeader or StreamHouseErrorCode.Fenced or StreamHouseErrorCode.FencedLeaderEpoch
            or StreamHouseErrorCode.UnknownLeaderEpoch or StreamHouseErrorCode.InvalidRecord or StreamHouseErrorCode.InvalidTimestamp
            or StreamHouseErrorCode.BatchTooLarge
            or StreamHouseErrorCode.UnsupportedCompression or StreamHouseErrorCode.OutOfOrderSequence or StreamHouseErrorCode.InvalidProducerEpoch
            or StreamHouseErrorCode.Overloaded or StreamHouseErrorCode.NoSpace or StreamHouseErrorCode.TimedOut or StreamHouseErrorCode.StorageFailed
            or StreamHouseErrorCode.Internal or StreamHouseErrorCode.Protocol or StreamHouseErrorCode.DeliveryTimedOut
            or StreamHouseErrorCode.IllegalGeneration or StreamHouseErrorCode.InconsistentGroupProtocol or StreamHouseErrorCode.UnknownMember
            or StreamHouseErrorCode.RebalanceInProgress or StreamHouseErrorCode.GroupNotEmpty or StreamHouseErrorCode.MemberIdRequired
            or StreamHouseErrorCode.GroupFull or StreamHouseErrorCode.FencedInstance
                or StreamHouseErrorCode.GroupSubscribedToTopic => Shell.ExitCode.Failure,
        _ => Shell.ExitCode.Failure,
    };

    private static string? HintFor(StreamHouseException failure) => failure.Code switch
    {
        StreamHouseErrorCode.UnknownTopic => $"List the topics with 'streamctl topic list', or create this one with 'streamctl topic create {failure.Topic ?? "NAME"}'.",
        StreamHouseErrorCode.UnknownPartition => $"List its partitions with 'streamctl topic describe {failure.Topic ?? "NAME"}'.",
        StreamHouseErrorCode.OffsetOutOfRange => failure.LogStartOffset is { } start
            ? $"Offsets {start} to {failure.HighWatermark} can be read. --from-beginning starts at the first."
            : $"List the available offsets with 'streamctl offsets {failure.Topic ?? "NAME"}'.",
        StreamHouseErrorCode.NotEnoughReplicas => "Find the missing replicas with 'streamctl partition replicas --under-replicated'.",
        StreamHouseErrorCode.TopicReadOnly => "Use the cluster where the topic is writable, or see 'streamctl mirror promote --help'.",
        StreamHouseErrorCode.UnknownMirror when !failure.Message.Contains("mirror status", StringComparison.Ordinal) =>
            "List the links and the mirrors with 'streamctl mirror status'.",
        StreamHouseErrorCode.KeyMoved => "Leave out --partition, --partitioner and --keep-partitions.",
        StreamHouseErrorCode.LinkFailed => "Check the other cluster, and this server's settings Links:NAME. Then try again.",
        StreamHouseErrorCode.GroupNotFound => "List the groups with 'streamctl group list'.",
        StreamHouseErrorCode.OffsetsChanged => "Run the command again to see a new preview.",
        StreamHouseErrorCode.GroupNotEmpty => "Stop the group's members first.",
        StreamHouseErrorCode.TopicAlreadyExists => "Choose another name, or pass --if-not-exists.",
        StreamHouseErrorCode.Unauthenticated => "Log in with --user or --token-file, or store a login with 'streamctl context add'.",
        StreamHouseErrorCode.TopicNotAuthorized or StreamHouseErrorCode.GroupNotAuthorized or StreamHouseErrorCode.ClusterNotAuthorized =>
            "An administrator can give rights with 'streamctl acl add'.",
        StreamHouseErrorCode.SubjectNotAuthorized => "An administrator can give rights with 'streamctl acl add --subject'.",
        StreamHouseErrorCode.SchemaNotFound => "List the subjects with 'streamctl schema list', or versions with 'streamctl schema list SUBJECT'.",
        StreamHouseErrorCode.IncompatibleSchema => "'streamctl schema check' lists all faults. 'streamctl schema config' changes the level.",
        StreamHouseErrorCode.QuotaExceeded => "An administrator can change quotas with 'streamctl quota set'.",
        StreamHouseErrorCode.UnknownUser => "List the users with 'streamctl user list'.",
        StreamHouseErrorCode.UserAlreadyExists => "Change the password with 'streamctl user passwd'.",
        StreamHouseErrorCode.Unavailable => StartHint,
        StreamHouseErrorCode.ShuttingDown => "Try again when the server is back.",
        StreamHouseErrorCode.NoSpace => "Free space on the server's disk, then try again. Reads still work.",
        StreamHouseErrorCode.Overloaded => "Try again later, or raise the server's limits. 'streamhouse --settings' lists them.",
        StreamHouseErrorCode.BatchTooLarge when failure.Message.Contains("a quorum topic accepts", StringComparison.Ordinal) =>
            "No setting raises this limit. Larger batches need a topic with '--durability object'.",
        StreamHouseErrorCode.BatchTooLarge when failure.Message.Contains("decompress", StringComparison.Ordinal) =>
            "That setting of the server rises with its memory.",
        StreamHouseErrorCode.BatchTooLarge => $"Raise the topic's limit: 'streamctl topic alter {failure.Topic ?? "NAME"} --config max.message.bytes=BYTES'.",
        StreamHouseErrorCode.DataDamaged => "Check the object with 'streamctl segment dump TOPIC --partition N --offset N'.",
        StreamHouseErrorCode.TimedOut or StreamHouseErrorCode.DeliveryTimedOut => "Check 'streamctl status' and the server's log.",
        StreamHouseErrorCode.StorageFailed or StreamHouseErrorCode.Internal => "The server's log contains the cause.",
        _ => null,
    };
}
