using StreamHouse.Contracts;
using StreamHouse.Kafka;

namespace StreamHouse.FrontEnds.Kafka;

/// <summary>Maps the broker's errors to Kafka's error codes.</summary>
internal static class KafkaErrors
{
    /// <summary>Maps an error of the broker.</summary>
    public static KafkaErrorCode Of(BrokerErrorCode code) => code switch
    {
        BrokerErrorCode.None => KafkaErrorCode.None,
        BrokerErrorCode.UnknownTopic or BrokerErrorCode.UnknownPartition => KafkaErrorCode.UnknownTopicOrPartition,
        // Clients refresh their metadata and retry, and then find the new leader.
        BrokerErrorCode.NotLeader or BrokerErrorCode.Fenced or BrokerErrorCode.ShuttingDown => KafkaErrorCode.NotLeaderOrFollower,
        BrokerErrorCode.FencedLeaderEpoch => KafkaErrorCode.FencedLeaderEpoch,
        BrokerErrorCode.UnknownLeaderEpoch => KafkaErrorCode.UnknownLeaderEpoch,
        BrokerErrorCode.TopicAlreadyExists => KafkaErrorCode.TopicAlreadyExists,
        BrokerErrorCode.InvalidTopic => KafkaErrorCode.InvalidTopicException,
        BrokerErrorCode.InvalidPartitions => KafkaErrorCode.InvalidPartitions,
        BrokerErrorCode.InvalidConfig => KafkaErrorCode.InvalidConfig,
        BrokerErrorCode.InvalidRequest => KafkaErrorCode.InvalidRequest,
        BrokerErrorCode.CorruptBatch => KafkaErrorCode.CorruptMessage,
        BrokerErrorCode.InvalidRecord => KafkaErrorCode.InvalidRecord,
        BrokerErrorCode.BatchTooLarge => KafkaErrorCode.MessageTooLarge,
        BrokerErrorCode.UnsupportedCompression => KafkaErrorCode.UnsupportedCompressionType,
        BrokerErrorCode.OffsetOutOfRange => KafkaErrorCode.OffsetOutOfRange,
        BrokerErrorCode.OutOfOrderSequence => KafkaErrorCode.OutOfOrderSequenceNumber,
        BrokerErrorCode.InvalidProducerEpoch => KafkaErrorCode.InvalidProducerEpoch,
        // Every client retries this error, and no client mistakes it for a change of leader.
        BrokerErrorCode.Overloaded or BrokerErrorCode.TimedOut => KafkaErrorCode.RequestTimedOut,
        BrokerErrorCode.NoSpace or BrokerErrorCode.StorageFailed or BrokerErrorCode.DataDamaged => KafkaErrorCode.KafkaStorageError,
        BrokerErrorCode.Internal => KafkaErrorCode.UnknownServerError,
        BrokerErrorCode.OffsetMetadataTooLarge => KafkaErrorCode.OffsetMetadataTooLarge,
        BrokerErrorCode.IllegalGeneration => KafkaErrorCode.IllegalGeneration,
        BrokerErrorCode.InconsistentGroupProtocol => KafkaErrorCode.InconsistentGroupProtocol,
        BrokerErrorCode.InvalidGroupId => KafkaErrorCode.InvalidGroupId,
        BrokerErrorCode.UnknownMember => KafkaErrorCode.UnknownMemberId,
        BrokerErrorCode.InvalidSessionTimeout => KafkaErrorCode.InvalidSessionTimeout,
        BrokerErrorCode.RebalanceInProgress => KafkaErrorCode.RebalanceInProgress,
        BrokerErrorCode.GroupNotEmpty => KafkaErrorCode.NonEmptyGroup,
        BrokerErrorCode.GroupNotFound => KafkaErrorCode.GroupIdNotFound,
        BrokerErrorCode.MemberIdRequired => KafkaErrorCode.MemberIdRequired,
        BrokerErrorCode.GroupFull => KafkaErrorCode.GroupMaxSizeReached,
        BrokerErrorCode.FencedInstance => KafkaErrorCode.FencedInstanceId,
        BrokerErrorCode.GroupSubscribedToTopic => KafkaErrorCode.GroupSubscribedToTopic,
        BrokerErrorCode.InvalidTimestamp => KafkaErrorCode.InvalidTimestamp,
        BrokerErrorCode.Unauthenticated => KafkaErrorCode.SaslAuthenticationFailed,
        BrokerErrorCode.TopicNotAuthorized => KafkaErrorCode.TopicAuthorizationFailed,
        BrokerErrorCode.GroupNotAuthorized => KafkaErrorCode.GroupAuthorizationFailed,
        BrokerErrorCode.ClusterNotAuthorized => KafkaErrorCode.ClusterAuthorizationFailed,
        BrokerErrorCode.QuotaExceeded => KafkaErrorCode.ThrottlingQuotaExceeded,
        BrokerErrorCode.UnknownUser => KafkaErrorCode.ResourceNotFound,
        BrokerErrorCode.UserAlreadyExists => KafkaErrorCode.DuplicateResource,
        BrokerErrorCode.InvalidTransactionState => KafkaErrorCode.InvalidTxnState,
        BrokerErrorCode.ConcurrentTransactions => KafkaErrorCode.ConcurrentTransactions,
        // Only the coordinator's responses have a specific code for this error. See TransactionErrors.
        BrokerErrorCode.ProducerFenced => KafkaErrorCode.InvalidProducerEpoch,
        BrokerErrorCode.UnknownProducer => KafkaErrorCode.InvalidProducerIdMapping,
        BrokerErrorCode.InvalidTransactionTimeout => KafkaErrorCode.InvalidTransactionTimeout,
        BrokerErrorCode.TransactionalIdNotAuthorized => KafkaErrorCode.TransactionalIdAuthorizationFailed,
        BrokerErrorCode.TransactionLimitReached or BrokerErrorCode.OffsetsChanged => KafkaErrorCode.PolicyViolation,
        BrokerErrorCode.InvalidReplicationFactor => KafkaErrorCode.InvalidReplicationFactor,
        BrokerErrorCode.InvalidReplicaAssignment => KafkaErrorCode.InvalidReplicaAssignment,
        BrokerErrorCode.NotEnoughReplicas => KafkaErrorCode.NotEnoughReplicas,
        BrokerErrorCode.NoMoveInProgress => KafkaErrorCode.NoReassignmentInProgress,
        BrokerErrorCode.ElectionNotNeeded => KafkaErrorCode.ElectionNotNeeded,
        BrokerErrorCode.PreferredLeaderUnavailable => KafkaErrorCode.PreferredLeaderNotAvailable,
        BrokerErrorCode.NoCheckpoint or BrokerErrorCode.UnknownMirror => KafkaErrorCode.ResourceNotFound,
        BrokerErrorCode.TopicReadOnly => KafkaErrorCode.PolicyViolation,
        BrokerErrorCode.SubjectNotAuthorized => KafkaErrorCode.ClusterAuthorizationFailed,
        BrokerErrorCode.SchemaNotFound or BrokerErrorCode.InvalidSchema or BrokerErrorCode.IncompatibleSchema
            or BrokerErrorCode.SchemaChangeRefused => KafkaErrorCode.InvalidRequest,
        BrokerErrorCode.UnknownQueue => KafkaErrorCode.UnknownTopicOrPartition,
        BrokerErrorCode.InvalidRecordState => KafkaErrorCode.InvalidRecordState,
        BrokerErrorCode.UpgradeNeeded => KafkaErrorCode.UnsupportedVersion,
        BrokerErrorCode.KeyMoved => KafkaErrorCode.InvalidRecord,
        BrokerErrorCode.LinkFailed => KafkaErrorCode.RequestTimedOut,
        _ => throw new ArgumentOutOfRangeException(nameof(code), code, "Not a broker error code."),
    };

    /// <summary>
    /// Maps the error of a refused batch. The code tells the producer whether the batch may be stored: only with
    /// <see cref="KafkaErrorCode.RequestTimedOut"/> it may. Faults of a store get a code that all clients retry. Several do not know
    /// <see cref="KafkaErrorCode.KafkaStorageError"/>.
    /// </summary>
    public static KafkaErrorCode OfProduce(BrokerErrorCode code) =>
        code is BrokerErrorCode.Overloaded or BrokerErrorCode.ConcurrentTransactions or BrokerErrorCode.StorageFailed or BrokerErrorCode.NoSpace
            ? KafkaErrorCode.NotEnoughReplicas : Of(code);

    /// <summary>Maps an error of a search for an offset. After a fault of a store, all clients retry, and look for a leader that can read.</summary>
    public static KafkaErrorCode OfOffsetSearch(BrokerErrorCode code) =>
        code is BrokerErrorCode.StorageFailed or BrokerErrorCode.NoSpace ? KafkaErrorCode.NotLeaderOrFollower : Of(code);

    /// <summary>
    /// Maps an error of a fetch. Consumers fail on codes that they do not expect there, so temporary errors become one that all retry silently.
    /// Damage does not pass by itself: its code is one that consumers report to their application.
    /// </summary>
    public static KafkaErrorCode OfFetch(BrokerErrorCode code) => code switch
    {
        BrokerErrorCode.Overloaded or BrokerErrorCode.TimedOut or BrokerErrorCode.NotEnoughReplicas => KafkaErrorCode.NotLeaderOrFollower,
        BrokerErrorCode.DataDamaged => KafkaErrorCode.CorruptMessage,
        _ => OfOffsetSearch(code),
    };

    /// <summary>
    /// Maps an error of the group coordinator. Temporary errors become one after which members find the coordinator again and keep their membership.
    /// </summary>
    public static KafkaErrorCode OfGroup(BrokerErrorCode code) => code switch
    {
        BrokerErrorCode.NotLeader or BrokerErrorCode.Fenced or BrokerErrorCode.ShuttingDown => KafkaErrorCode.NotCoordinator,
        BrokerErrorCode.Overloaded => KafkaErrorCode.CoordinatorLoadInProgress,
        BrokerErrorCode.TimedOut or BrokerErrorCode.NoSpace or BrokerErrorCode.StorageFailed or BrokerErrorCode.NotEnoughReplicas
            => KafkaErrorCode.CoordinatorNotAvailable,
        _ => Of(code),
    };

    /// <summary>Maps an error of SyncGroup. Java's consumers end after <see cref="KafkaErrorCode.CoordinatorLoadInProgress"/>, and join again after this one.</summary>
    public static KafkaErrorCode OfSync(BrokerErrorCode code) =>
        code == BrokerErrorCode.Overloaded ? KafkaErrorCode.RebalanceInProgress : OfGroup(code);

    /// <summary>Maps an error of reading a group's offsets. Java's consumer retries only these two temporary errors and fails on others.</summary>
    public static KafkaErrorCode OfOffsetFetch(BrokerErrorCode code) =>
        OfGroup(code) is var told and not KafkaErrorCode.CoordinatorNotAvailable ? told : KafkaErrorCode.CoordinatorLoadInProgress;

    /// <summary>
    /// Maps an error of a request for a producer id. Java's producers retry the code for all temporary errors. Others, such as
    /// <see cref="KafkaErrorCode.RequestTimedOut"/>, end older producers for good (KAFKA-14417).
    /// </summary>
    public static KafkaErrorCode OfInitProducerId(BrokerErrorCode code) => code.IsRetriable() ? KafkaErrorCode.CoordinatorLoadInProgress : Of(code);
}
