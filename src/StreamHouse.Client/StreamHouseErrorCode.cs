namespace StreamHouse.Client;

/// <summary>
/// The reason an operation failed. Values below 100 are the server's error codes and never change. The client defines the others.
/// </summary>
public enum StreamHouseErrorCode
{
    /// <summary>Success. No exception has this code.</summary>
    None = 0,

    /// <summary>The topic does not exist.</summary>
    UnknownTopic = 1,

    /// <summary>The topic has no partition with this number.</summary>
    UnknownPartition = 2,

    /// <summary>Another process leads the partition.</summary>
    NotLeader = 3,

    /// <summary>The leader lost its lease during the request. The outcome is unknown.</summary>
    Fenced = 4,

    /// <summary>The request's leader epoch is older than the partition's.</summary>
    FencedLeaderEpoch = 5,

    /// <summary>The request's leader epoch is newer than the partition's.</summary>
    UnknownLeaderEpoch = 6,

    /// <summary>A topic with this name already exists.</summary>
    TopicAlreadyExists = 7,

    /// <summary>The topic name is invalid.</summary>
    InvalidTopic = 8,

    /// <summary>The number of partitions is out of range.</summary>
    InvalidPartitions = 9,

    /// <summary>A topic setting is unknown or out of range.</summary>
    InvalidConfig = 10,

    /// <summary>A field of the request is out of range or contradicts another.</summary>
    InvalidRequest = 11,

    /// <summary>A record batch is damaged.</summary>
    CorruptBatch = 12,

    /// <summary>A record batch is well-formed but violates a rule.</summary>
    InvalidRecord = 13,

    /// <summary>A record or batch is larger than the topic or the producer allows.</summary>
    BatchTooLarge = 14,

    /// <summary>The compression codec is unknown.</summary>
    UnsupportedCompression = 15,

    /// <summary>The offset is below the log start or above the log end.</summary>
    OffsetOutOfRange = 16,

    /// <summary>The producer's sequence has a gap: an earlier batch was never appended.</summary>
    OutOfOrderSequence = 17,

    /// <summary>A newer epoch of this producer exists.</summary>
    InvalidProducerEpoch = 18,

    /// <summary>The server reached a limit. Retry later.</summary>
    Overloaded = 19,

    /// <summary>The server's disk is full. Reads still work.</summary>
    NoSpace = 20,

    /// <summary>The server is shutting down.</summary>
    ShuttingDown = 21,

    /// <summary>The operation timed out. Its outcome is unknown.</summary>
    TimedOut = 22,

    /// <summary>The server's storage failed.</summary>
    StorageFailed = 23,

    /// <summary>Stored data is missing or damaged. The message names it.</summary>
    DataDamaged = 24,

    /// <summary>A bug in the server or the client, or an error code that this client does not know.</summary>
    Internal = 25,

    /// <summary>The metadata text of a committed offset is too long.</summary>
    OffsetMetadataTooLarge = 26,

    /// <summary>The request's group generation is outdated: the group has rebalanced since.</summary>
    IllegalGeneration = 27,

    /// <summary>The member supports none of the assignment strategies that all other members support.</summary>
    InconsistentGroupProtocol = 28,

    /// <summary>The group's name is empty or too long.</summary>
    InvalidGroupId = 29,

    /// <summary>The group does not have this member: its session expired, or the server restarted.</summary>
    UnknownMember = 30,

    /// <summary>The session timeout is out of the server's range.</summary>
    InvalidSessionTimeout = 31,

    /// <summary>The group is rebalancing.</summary>
    RebalanceInProgress = 32,

    /// <summary>The group has members.</summary>
    GroupNotEmpty = 33,

    /// <summary>The group does not exist.</summary>
    GroupNotFound = 34,

    /// <summary>A new member must join again with the id that the server gave it.</summary>
    MemberIdRequired = 35,

    /// <summary>The group has reached its maximum number of members.</summary>
    GroupFull = 36,

    /// <summary>Another member now uses this static member's name.</summary>
    FencedInstance = 37,

    /// <summary>A member of the group subscribes to the topic.</summary>
    GroupSubscribedToTopic = 38,

    /// <summary>A record's timestamp is too far from the server's clock.</summary>
    InvalidTimestamp = 39,

    /// <summary>The client has not logged in, or its login was refused.</summary>
    Unauthenticated = 40,

    /// <summary>The user lacks a right on the topic.</summary>
    TopicNotAuthorized = 41,

    /// <summary>The user lacks a right on the group.</summary>
    GroupNotAuthorized = 42,

    /// <summary>The user lacks a right on the cluster.</summary>
    ClusterNotAuthorized = 43,

    /// <summary>The client has used up a quota. Retry later.</summary>
    QuotaExceeded = 44,

    /// <summary>The user does not exist.</summary>
    UnknownUser = 45,

    /// <summary>A user with this name already exists.</summary>
    UserAlreadyExists = 46,

    /// <summary>The request does not fit the state of the producer's transaction.</summary>
    InvalidTransactionState = 47,

    /// <summary>The producer's previous transaction is still being finished. Retry.</summary>
    ConcurrentTransactions = 48,

    /// <summary>A newer producer has the same transactional id.</summary>
    ProducerFenced = 49,

    /// <summary>The transactional id is unknown, or has another producer id.</summary>
    UnknownProducer = 50,

    /// <summary>The transaction timeout is out of the server's range.</summary>
    InvalidTransactionTimeout = 51,

    /// <summary>The user lacks a right on the transactional id.</summary>
    TransactionalIdNotAuthorized = 52,

    /// <summary>The transaction has too many partitions or offsets, or there are too many transactional ids.</summary>
    TransactionLimitReached = 53,

    /// <summary>The offsets are no longer those of a preview, or those that an undo expects. Nothing was changed.</summary>
    OffsetsChanged = 54,

    /// <summary>The replication factor is out of range, or the topic has no replicas.</summary>
    InvalidReplicationFactor = 55,

    /// <summary>A list of replicas is empty, or names an agent that is unknown or already listed.</summary>
    InvalidReplicaAssignment = 56,

    /// <summary>Fewer replicas are in sync than <c>min.insync.replicas</c>. Nothing was written.</summary>
    NotEnoughReplicas = 57,

    /// <summary>The partition has no move to cancel or to roll back.</summary>
    NoMoveInProgress = 58,

    /// <summary>The partition needs no election or recovery.</summary>
    ElectionNotNeeded = 59,

    /// <summary>The partition's first replica cannot lead now.</summary>
    PreferredLeaderUnavailable = 60,

    /// <summary>No checkpoint fits the request. The message names the possible times.</summary>
    NoCheckpoint = 61,

    /// <summary>The topic is a mirror or is sealed. Nothing was written. The producer can send again once the topic is writable.</summary>
    TopicReadOnly = 62,

    /// <summary>The topic is no mirror, or there is no such link or pattern.</summary>
    UnknownMirror = 63,

    /// <summary>The source of a link is away, refuses, or answers nonsense. The message says which.</summary>
    LinkFailed = 64,

    /// <summary>A split has moved the record's key out of the partition that was chosen for it. Nothing was written.</summary>
    KeyMoved = 65,

    /// <summary>The user lacks a right on a subject of the schema registry.</summary>
    SubjectNotAuthorized = 66,

    /// <summary>The schema registry has no such subject, version or id.</summary>
    SchemaNotFound = 67,

    /// <summary>A schema does not parse, is too large, or refers to a version that does not exist.</summary>
    InvalidSchema = 68,

    /// <summary>A schema breaks its subject's compatibility level.</summary>
    IncompatibleSchema = 69,

    /// <summary>The registry's mode, a reference, a limit or an id that is taken forbids the change.</summary>
    SchemaChangeRefused = 70,

    /// <summary>The group has no queue of this topic.</summary>
    UnknownQueue = 71,

    /// <summary>The caller does not hold the record: its lock has ended, or it is settled.</summary>
    InvalidRecordState = 72,

    /// <summary>A server of the cluster has a version without this feature.</summary>
    UpgradeNeeded = 73,

    /// <summary>The server is unreachable, or the connection broke. The outcome of a request in flight is unknown.</summary>
    Unavailable = 100,

    /// <summary>The client does not understand the server's response.</summary>
    Protocol = 101,

    /// <summary>A record was not acknowledged within <see cref="ProducerOptions.DeliveryTimeout"/>.</summary>
    DeliveryTimedOut = 102,

    /// <summary>The transaction is aborted, or can only abort. The inner exception is the cause. The producer can begin another one.</summary>
    TransactionAborted = 103,
}
