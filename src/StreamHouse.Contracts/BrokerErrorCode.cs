namespace StreamHouse.Contracts;

/// <summary>The errors of <see cref="IBroker"/>. Each front end maps all of them.</summary>
public enum BrokerErrorCode
{
    /// <summary>Success.</summary>
    None = 0,

    /// <summary>The topic does not exist.</summary>
    UnknownTopic,

    /// <summary>The topic has no partition with this number.</summary>
    UnknownPartition,

    /// <summary>Another process leads the partition.</summary>
    NotLeader,

    /// <summary>The process lost its lease during the request. The outcome is unknown.</summary>
    Fenced,

    /// <summary>The caller's leader epoch is older than the partition's.</summary>
    FencedLeaderEpoch,

    /// <summary>The caller's leader epoch is newer than the partition's.</summary>
    UnknownLeaderEpoch,

    /// <summary>A topic with this name already exists.</summary>
    TopicAlreadyExists,

    /// <summary>The topic name is invalid.</summary>
    InvalidTopic,

    /// <summary>The number of partitions is out of range.</summary>
    InvalidPartitions,

    /// <summary>A topic setting is unknown or out of range.</summary>
    InvalidConfig,

    /// <summary>A field of the request is out of range or contradicts another.</summary>
    InvalidRequest,

    /// <summary>A record batch is damaged: its checksum, magic, length or record count is wrong.</summary>
    CorruptBatch,

    /// <summary>A record batch is well-formed but violates a rule.</summary>
    InvalidRecord,

    /// <summary>A record batch is larger than the topic's <c>max.message.bytes</c>.</summary>
    BatchTooLarge,

    /// <summary>The compression codec is unknown.</summary>
    UnsupportedCompression,

    /// <summary>The offset is below the log start or above the log end.</summary>
    OffsetOutOfRange,

    /// <summary>The producer's sequence has a gap.</summary>
    OutOfOrderSequence,

    /// <summary>A newer epoch of this producer exists.</summary>
    InvalidProducerEpoch,

    /// <summary>A limit was reached. Retry later.</summary>
    Overloaded,

    /// <summary>The disk is full. Reads still work.</summary>
    NoSpace,

    /// <summary>The process is shutting down.</summary>
    ShuttingDown,

    /// <summary>The operation timed out. Its outcome is unknown.</summary>
    TimedOut,

    /// <summary>A read or write of storage failed.</summary>
    StorageFailed,

    /// <summary>Stored data is missing or damaged. The message names it.</summary>
    DataDamaged,

    /// <summary>A bug in the server.</summary>
    Internal,

    /// <summary>The metadata text of a committed offset is too long. Kafka's 12.</summary>
    OffsetMetadataTooLarge,

    /// <summary>The request's group generation is outdated. Kafka's 22.</summary>
    IllegalGeneration,

    /// <summary>
    /// The member supports none of the protocols that all other members support, or names another than the chosen one. Kafka's 23.
    /// </summary>
    InconsistentGroupProtocol,

    /// <summary>The group's name is invalid. Kafka's 24.</summary>
    InvalidGroupId,

    /// <summary>The group has no member with this id. Join again without one. Kafka's 25.</summary>
    UnknownMember,

    /// <summary>The session timeout is out of the server's range. Kafka's 26.</summary>
    InvalidSessionTimeout,

    /// <summary>The group is rebalancing. Join again. Kafka's 27.</summary>
    RebalanceInProgress,

    /// <summary>The group has members. Kafka's 68.</summary>
    GroupNotEmpty,

    /// <summary>The group does not exist. Kafka's 69.</summary>
    GroupNotFound,

    /// <summary>A new member must join again with the id that the server gave it. Kafka's 79.</summary>
    MemberIdRequired,

    /// <summary>The group has reached its maximum number of members. Kafka's 81.</summary>
    GroupFull,

    /// <summary>Another member now uses this static member's name. Kafka's 82.</summary>
    FencedInstance,

    /// <summary>A member of the group subscribes to the topic. Kafka's 86.</summary>
    GroupSubscribedToTopic,

    /// <summary>A record's timestamp is too far from the server's clock. Kafka's 32.</summary>
    InvalidTimestamp,

    /// <summary>The client has not logged in, or its login was refused. Kafka's 58.</summary>
    Unauthenticated,

    /// <summary>The user lacks a right on the topic. Kafka's 29.</summary>
    TopicNotAuthorized,

    /// <summary>The user lacks a right on the group. Kafka's 30.</summary>
    GroupNotAuthorized,

    /// <summary>The user lacks a right on the cluster. Kafka's 31.</summary>
    ClusterNotAuthorized,

    /// <summary>The client has used up a quota. Retry later. Kafka's 89.</summary>
    QuotaExceeded,

    /// <summary>The user does not exist. Kafka's 91.</summary>
    UnknownUser,

    /// <summary>A user with this name already exists. Kafka's 92.</summary>
    UserAlreadyExists,

    /// <summary>The request does not fit the state of the producer's transaction. Kafka's 48.</summary>
    InvalidTransactionState,

    /// <summary>The producer's previous transaction is still being finished. Retry. Kafka's 51.</summary>
    ConcurrentTransactions,

    /// <summary>A newer producer has the same transactional id. Kafka's 90.</summary>
    ProducerFenced,

    /// <summary>The transactional id is unknown, or has another producer id. Kafka's 49.</summary>
    UnknownProducer,

    /// <summary>The transaction timeout is out of the server's range. Kafka's 50.</summary>
    InvalidTransactionTimeout,

    /// <summary>The user lacks a right on the transactional id. Kafka's 53.</summary>
    TransactionalIdNotAuthorized,

    /// <summary>The transaction has too many partitions or offsets, or there are too many transactional ids. Kafka's 44.</summary>
    TransactionLimitReached,

    /// <summary>The offsets are no longer those of a preview, or those that an undo expects. Nothing was changed.</summary>
    OffsetsChanged,

    /// <summary>The replication factor is out of range. Kafka's 38.</summary>
    InvalidReplicationFactor,

    /// <summary>A list of replicas is empty, or names a server that is unknown or already listed. Kafka's 39.</summary>
    InvalidReplicaAssignment,

    /// <summary>Fewer replicas are in sync than <c>min.insync.replicas</c>. Nothing was written. Kafka's 19.</summary>
    NotEnoughReplicas,

    /// <summary>The partition has no move to cancel. Kafka's 85.</summary>
    NoMoveInProgress,

    /// <summary>The partition already has the leader that the request would give it. Kafka's 84.</summary>
    ElectionNotNeeded,

    /// <summary>The partition's first replica cannot lead now. Kafka's 80.</summary>
    PreferredLeaderUnavailable,

    /// <summary>No checkpoint fits the request. The message names the possible times.</summary>
    NoCheckpoint,

    /// <summary>The topic is a mirror or is sealed, so it takes no records. Kafka's 44.</summary>
    TopicReadOnly,

    /// <summary>The topic is no mirror, or there is no such link or pattern.</summary>
    UnknownMirror,

    /// <summary>The source of a link is away, refuses, or answers nonsense. The message says which.</summary>
    LinkFailed,

    /// <summary>A split has moved a key of the batch to another partition. Nothing was written. Kafka's 87.</summary>
    KeyMoved,

    /// <summary>The user lacks a right on a subject of the schema registry.</summary>
    SubjectNotAuthorized,

    /// <summary>The schema registry has no such subject, version or id.</summary>
    SchemaNotFound,

    /// <summary>A schema does not parse, is too large, or refers to a version that does not exist.</summary>
    InvalidSchema,

    /// <summary>A schema breaks its subject's compatibility level.</summary>
    IncompatibleSchema,

    /// <summary>The registry's mode, a reference, a limit or an id that is taken forbids the change.</summary>
    SchemaChangeRefused,

    /// <summary>The group has no queue of this topic.</summary>
    UnknownQueue,

    /// <summary>The caller does not hold the record: its lock has ended, or it is settled. Kafka's 121.</summary>
    InvalidRecordState,

    /// <summary>A server of the cluster has a version without this feature. Kafka's 35.</summary>
    UpgradeNeeded,
}

/// <summary>Properties of error codes that are the same for every front end.</summary>
public static class BrokerErrorCodes
{
    /// <summary>Whether a retry of the same request may succeed.</summary>
    public static bool IsRetriable(this BrokerErrorCode code) => code switch
    {
        BrokerErrorCode.NotLeader or BrokerErrorCode.Fenced or BrokerErrorCode.FencedLeaderEpoch or BrokerErrorCode.UnknownLeaderEpoch
            or BrokerErrorCode.Overloaded or BrokerErrorCode.NoSpace or BrokerErrorCode.ShuttingDown or BrokerErrorCode.TimedOut
            or BrokerErrorCode.StorageFailed or BrokerErrorCode.QuotaExceeded or BrokerErrorCode.ConcurrentTransactions
            or BrokerErrorCode.NotEnoughReplicas or BrokerErrorCode.LinkFailed => true,
        BrokerErrorCode.None or BrokerErrorCode.UnknownTopic or BrokerErrorCode.UnknownPartition or BrokerErrorCode.TopicAlreadyExists
            or BrokerErrorCode.InvalidTopic or BrokerErrorCode.InvalidPartitions or BrokerErrorCode.InvalidConfig or BrokerErrorCode.InvalidRequest
            or BrokerErrorCode.CorruptBatch or BrokerErrorCode.InvalidRecord or BrokerErrorCode.BatchTooLarge
            or BrokerErrorCode.UnsupportedCompression or BrokerErrorCode.OffsetOutOfRange or BrokerErrorCode.OutOfOrderSequence
            or BrokerErrorCode.InvalidProducerEpoch or BrokerErrorCode.DataDamaged or BrokerErrorCode.Internal
            or BrokerErrorCode.OffsetMetadataTooLarge or BrokerErrorCode.IllegalGeneration or BrokerErrorCode.InconsistentGroupProtocol
            or BrokerErrorCode.InvalidGroupId or BrokerErrorCode.UnknownMember or BrokerErrorCode.InvalidSessionTimeout
            or BrokerErrorCode.RebalanceInProgress or BrokerErrorCode.GroupNotEmpty or BrokerErrorCode.GroupNotFound
            or BrokerErrorCode.MemberIdRequired or BrokerErrorCode.GroupFull or BrokerErrorCode.FencedInstance
            or BrokerErrorCode.GroupSubscribedToTopic or BrokerErrorCode.InvalidTimestamp or BrokerErrorCode.Unauthenticated
            or BrokerErrorCode.TopicNotAuthorized or BrokerErrorCode.GroupNotAuthorized or BrokerErrorCode.ClusterNotAuthorized
            or BrokerErrorCode.ProducerFenced or BrokerErrorCode.UnknownProducer or BrokerErrorCode.InvalidTransactionTimeout
            or BrokerErrorCode.TransactionalIdNotAuthorized or BrokerErrorCode.TransactionLimitReached or BrokerErrorCode.OffsetsChanged
            or BrokerErrorCode.UnknownUser or BrokerErrorCode.UserAlreadyExists or BrokerErrorCode.InvalidTransactionState
            or BrokerErrorCode.InvalidReplicationFactor or BrokerErrorCode.InvalidReplicaAssignment or BrokerErrorCode.NoMoveInProgress
            or BrokerErrorCode.ElectionNotNeeded or BrokerErrorCode.PreferredLeaderUnavailable or BrokerErrorCode.NoCheckpoint
            or BrokerErrorCode.TopicReadOnly or BrokerErrorCode.UnknownMirror or BrokerErrorCode.KeyMoved
            or BrokerErrorCode.SubjectNotAuthorized or BrokerErrorCode.SchemaNotFound or BrokerErrorCode.InvalidSchema
            or BrokerErrorCode.IncompatibleSchema or BrokerErrorCode.SchemaChangeRefused or BrokerErrorCode.UnknownQueue
            or BrokerErrorCode.InvalidRecordState or BrokerErrorCode.UpgradeNeeded => false,
        _ => throw new ArgumentOutOfRangeException(nameof(code), code, "Not a broker error code."),
    };
}
