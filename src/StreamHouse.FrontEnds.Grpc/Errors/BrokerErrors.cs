using Grpc.Core;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Rpc.Errors;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Routing;

namespace StreamHouse.FrontEnds.Grpc.Errors;

/// <summary>Maps the broker's errors to gRPC: a status for any client, and a typed detail for ours.</summary>
internal static class BrokerErrors
{
    /// <summary>Limits texts in errors. Clients reject trailers of more than 8 KiB, and a message may quote long input.</summary>
    private const int TextCharsMax = 500;

    /// <summary>Returns the status of a failed call.</summary>
    public static StatusCode StatusOf(BrokerErrorCode code) => code switch
    {
        BrokerErrorCode.None => StatusCode.OK,
        BrokerErrorCode.UnknownTopic or BrokerErrorCode.UnknownPartition or BrokerErrorCode.NotLeader
            or BrokerErrorCode.GroupNotFound or BrokerErrorCode.UnknownMember or BrokerErrorCode.UnknownUser
            or BrokerErrorCode.NoCheckpoint => StatusCode.NotFound,
        BrokerErrorCode.Fenced or BrokerErrorCode.FencedLeaderEpoch or BrokerErrorCode.UnknownLeaderEpoch
            or BrokerErrorCode.OutOfOrderSequence or BrokerErrorCode.InvalidProducerEpoch
            or BrokerErrorCode.IllegalGeneration or BrokerErrorCode.InconsistentGroupProtocol or BrokerErrorCode.RebalanceInProgress
            or BrokerErrorCode.GroupNotEmpty or BrokerErrorCode.MemberIdRequired or BrokerErrorCode.FencedInstance
            or BrokerErrorCode.GroupSubscribedToTopic or BrokerErrorCode.InvalidTransactionState => StatusCode.FailedPrecondition,
        BrokerErrorCode.ProducerFenced or BrokerErrorCode.UnknownProducer => StatusCode.FailedPrecondition,
        BrokerErrorCode.InvalidTransactionTimeout => StatusCode.InvalidArgument,
        BrokerErrorCode.TransactionLimitReached => StatusCode.ResourceExhausted,
        BrokerErrorCode.OffsetsChanged => StatusCode.FailedPrecondition,
        BrokerErrorCode.ConcurrentTransactions => StatusCode.Unavailable,
        BrokerErrorCode.InvalidReplicationFactor or BrokerErrorCode.InvalidReplicaAssignment => StatusCode.InvalidArgument,
        BrokerErrorCode.NoMoveInProgress or BrokerErrorCode.ElectionNotNeeded
            or BrokerErrorCode.PreferredLeaderUnavailable => StatusCode.FailedPrecondition,
        BrokerErrorCode.NotEnoughReplicas => StatusCode.Unavailable,
        BrokerErrorCode.SubjectNotAuthorized => StatusCode.PermissionDenied,
        BrokerErrorCode.SchemaNotFound => StatusCode.NotFound,
        BrokerErrorCode.InvalidSchema => StatusCode.InvalidArgument,
        BrokerErrorCode.IncompatibleSchema or BrokerErrorCode.SchemaChangeRefused => StatusCode.FailedPrecondition,
        BrokerErrorCode.UnknownQueue => StatusCode.NotFound,
        BrokerErrorCode.InvalidRecordState or BrokerErrorCode.UpgradeNeeded => StatusCode.FailedPrecondition,
        BrokerErrorCode.TopicReadOnly or BrokerErrorCode.KeyMoved => StatusCode.FailedPrecondition,
        BrokerErrorCode.UnknownMirror => StatusCode.NotFound,
        BrokerErrorCode.LinkFailed => StatusCode.Unavailable,
        BrokerErrorCode.TopicAlreadyExists or BrokerErrorCode.UserAlreadyExists => StatusCode.AlreadyExists,
        BrokerErrorCode.Unauthenticated => StatusCode.Unauthenticated,
        BrokerErrorCode.TopicNotAuthorized or BrokerErrorCode.GroupNotAuthorized
            or BrokerErrorCode.ClusterNotAuthorized or BrokerErrorCode.TransactionalIdNotAuthorized => StatusCode.PermissionDenied,
        BrokerErrorCode.InvalidTopic or BrokerErrorCode.InvalidPartitions or BrokerErrorCode.InvalidConfig or BrokerErrorCode.InvalidRequest
            or BrokerErrorCode.CorruptBatch or BrokerErrorCode.InvalidRecord or BrokerErrorCode.InvalidTimestamp or BrokerErrorCode.BatchTooLarge
            or BrokerErrorCode.UnsupportedCompression or BrokerErrorCode.OffsetMetadataTooLarge or BrokerErrorCode.InvalidGroupId
            or BrokerErrorCode.InvalidSessionTimeout => StatusCode.InvalidArgument,
        BrokerErrorCode.OffsetOutOfRange => StatusCode.OutOfRange,
        BrokerErrorCode.Overloaded or BrokerErrorCode.ShuttingDown => StatusCode.Unavailable,
        BrokerErrorCode.NoSpace or BrokerErrorCode.GroupFull or BrokerErrorCode.QuotaExceeded => StatusCode.ResourceExhausted,
        BrokerErrorCode.TimedOut => StatusCode.DeadlineExceeded,
        BrokerErrorCode.DataDamaged => StatusCode.DataLoss,
        BrokerErrorCode.StorageFailed or BrokerErrorCode.Internal => StatusCode.Internal,
        _ => throw new ArgumentOutOfRangeException(nameof(code), code, "Not a broker error code."),
    };

    /// <summary>Creates the typed detail of an error.</summary>
    public static ErrorDetail Detail(BrokerErrorCode code, string? message) => new()
    {
        // The protocol uses the broker's numbers. A test compares them.
        Code = (ErrorCode)(int)code,
        Name = code.ToString(),
        Message = Shorten(message ?? code.ToString()),
        Retriable = code.IsRetriable(),
        GrpcStatus = (int)StatusOf(code),
    };

    /// <summary>Creates the typed detail of an error that concerns one partition. If another server leads the partition, the detail names it.</summary>
    public static ErrorDetail Detail(IBroker broker, BrokerErrorCode code, string? message, string topic, int partition)
    {
        ErrorDetail detail = Detail(code, message);
        detail.Topic = Shorten(topic);
        detail.Partition = partition;
        if (code is BrokerErrorCode.NotLeader or BrokerErrorCode.Fenced && broker.Topics.Find(topic) is { } found)
        {
            detail.Server = broker.FindLeader(new TopicPartition(found.Id, partition), BoundListener.Grpc) ?? "";
        }
        return detail;
    }

    /// <summary>Maps the exception of a handler, and names the server that can answer instead.</summary>
    public static RpcException Map(IBroker broker, BrokerException failure)
    {
        ErrorDetail detail = Detail(failure.Code, failure.Message);
        if (failure is { Code: BrokerErrorCode.NotLeader, Partition: { } partition })
        {
            detail.Server = broker.FindLeader(partition, BoundListener.Grpc) ?? "";
        }
        return detail.ToException();
    }

    private static string Shorten(string text)
    {
        if (text.Length <= TextCharsMax)
        {
            return text;
        }
        int cut = char.IsHighSurrogate(text[TextCharsMax - 1]) ? TextCharsMax - 1 : TextCharsMax;
        return $"{text.AsSpan(0, cut)}…";
    }
}
