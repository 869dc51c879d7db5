using StreamHouse.Contracts;

namespace StreamHouse.FrontEnds.Http.Problems;

/// <summary>Maps broker error codes to HTTP statuses.</summary>
internal static class HttpStatus
{
    /// <summary>Maps every code. A test fails if one is missing.</summary>
    public static int Of(BrokerErrorCode code) => code switch
    {
        BrokerErrorCode.None => StatusCodes.Status200OK,
        BrokerErrorCode.UnknownTopic or BrokerErrorCode.UnknownPartition or BrokerErrorCode.GroupNotFound
            or BrokerErrorCode.UnknownMember or BrokerErrorCode.UnknownUser or BrokerErrorCode.NoCheckpoint => StatusCodes.Status404NotFound,
        BrokerErrorCode.Unauthenticated => StatusCodes.Status401Unauthorized,
        BrokerErrorCode.TopicNotAuthorized or BrokerErrorCode.GroupNotAuthorized
            or BrokerErrorCode.ClusterNotAuthorized or BrokerErrorCode.TransactionalIdNotAuthorized => StatusCodes.Status403Forbidden,
        BrokerErrorCode.NotLeader => StatusCodes.Status421MisdirectedRequest,
        BrokerErrorCode.TopicAlreadyExists or BrokerErrorCode.FencedLeaderEpoch or BrokerErrorCode.UnknownLeaderEpoch
            or BrokerErrorCode.OutOfOrderSequence or BrokerErrorCode.InvalidProducerEpoch
            or BrokerErrorCode.IllegalGeneration or BrokerErrorCode.InconsistentGroupProtocol or BrokerErrorCode.RebalanceInProgress
            or BrokerErrorCode.GroupNotEmpty or BrokerErrorCode.MemberIdRequired or BrokerErrorCode.FencedInstance or BrokerErrorCode.GroupFull
            or BrokerErrorCode.GroupSubscribedToTopic or BrokerErrorCode.UserAlreadyExists
            or BrokerErrorCode.InvalidTransactionState or BrokerErrorCode.OffsetsChanged => StatusCodes.Status409Conflict,
        BrokerErrorCode.ProducerFenced or BrokerErrorCode.UnknownProducer or BrokerErrorCode.TransactionLimitReached => StatusCodes.Status409Conflict,
        BrokerErrorCode.InvalidTransactionTimeout => StatusCodes.Status400BadRequest,
        BrokerErrorCode.ConcurrentTransactions => StatusCodes.Status503ServiceUnavailable,
        BrokerErrorCode.InvalidReplicationFactor or BrokerErrorCode.InvalidReplicaAssignment => StatusCodes.Status400BadRequest,
        BrokerErrorCode.NoMoveInProgress or BrokerErrorCode.ElectionNotNeeded
            or BrokerErrorCode.PreferredLeaderUnavailable => StatusCodes.Status409Conflict,
        BrokerErrorCode.NotEnoughReplicas => StatusCodes.Status503ServiceUnavailable,
        BrokerErrorCode.SubjectNotAuthorized => StatusCodes.Status403Forbidden,
        BrokerErrorCode.SchemaNotFound => StatusCodes.Status404NotFound,
        BrokerErrorCode.InvalidSchema => StatusCodes.Status400BadRequest,
        BrokerErrorCode.IncompatibleSchema or BrokerErrorCode.SchemaChangeRefused => StatusCodes.Status409Conflict,
        BrokerErrorCode.UnknownQueue => StatusCodes.Status404NotFound,
        BrokerErrorCode.InvalidRecordState or BrokerErrorCode.UpgradeNeeded => StatusCodes.Status409Conflict,
        BrokerErrorCode.TopicReadOnly or BrokerErrorCode.KeyMoved => StatusCodes.Status409Conflict,
        BrokerErrorCode.UnknownMirror => StatusCodes.Status404NotFound,
        BrokerErrorCode.LinkFailed => StatusCodes.Status503ServiceUnavailable,
        BrokerErrorCode.InvalidTopic or BrokerErrorCode.InvalidPartitions or BrokerErrorCode.InvalidConfig or BrokerErrorCode.InvalidRequest
            or BrokerErrorCode.CorruptBatch or BrokerErrorCode.InvalidRecord or BrokerErrorCode.InvalidTimestamp
            or BrokerErrorCode.UnsupportedCompression or BrokerErrorCode.OffsetMetadataTooLarge or BrokerErrorCode.InvalidGroupId
            or BrokerErrorCode.InvalidSessionTimeout => StatusCodes.Status400BadRequest,
        BrokerErrorCode.BatchTooLarge => StatusCodes.Status413PayloadTooLarge,
        BrokerErrorCode.OffsetOutOfRange => StatusCodes.Status416RangeNotSatisfiable,
        BrokerErrorCode.Overloaded or BrokerErrorCode.QuotaExceeded => StatusCodes.Status429TooManyRequests,
        BrokerErrorCode.Fenced or BrokerErrorCode.ShuttingDown or BrokerErrorCode.StorageFailed => StatusCodes.Status503ServiceUnavailable,
        BrokerErrorCode.TimedOut => StatusCodes.Status504GatewayTimeout,
        BrokerErrorCode.NoSpace => StatusCodes.Status507InsufficientStorage,
        BrokerErrorCode.DataDamaged or BrokerErrorCode.Internal => StatusCodes.Status500InternalServerError,
        _ => throw new ArgumentOutOfRangeException(nameof(code), code, "Not a broker error code."),
    };
}
