using System.Text.Json;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Raft.Hosting.Groups;

namespace StreamHouse.Replication.Calls;

/// <summary>An exception on its way to the calling node.</summary>
internal sealed record CallFailure(FailureKind Kind, string Message)
{
    /// <summary>The <see cref="BrokerErrorCode"/> or the <see cref="NodeRefusal"/>.</summary>
    public int Code { get; init; }

    public Guid ObjectId { get; init; }

    /// <summary>The sessions that keep a process from registering.</summary>
    public IReadOnlyList<ClusterNode> Others { get; init; } = [];

    public TimeSpan TimeToLiveMax { get; init; }

    public bool EndsWithTheirSessions { get; init; }

    public static CallFailure Of(Exception e) => e switch
    {
        NodeUnavailableException { HadNoEffect: true } => new(FailureKind.NotTaken, e.Message),
        NodeRefusedException refused => new(FailureKind.NodeRefused, e.Message) { Code = (int)refused.Reason },
        RegistrationRefusedException refused => new(FailureKind.RegistrationRefused, e.Message)
        {
            Others = refused.Others, TimeToLiveMax = refused.TimeToLiveMax, EndsWithTheirSessions = refused.EndsWithTheirSessions,
        },
        ClusterOccupiedException occupied => new(FailureKind.Occupied, e.Message) { Others = occupied.Others },
        BrokerException broker => new(FailureKind.Broker, e.Message) { Code = (int)broker.Code },
        ObjectTombstonedException tombstoned => new(FailureKind.Tombstoned, e.Message) { ObjectId = tombstoned.ObjectId },
        ObjectNotFoundException missing => new(FailureKind.ObjectMissing, missing.Key),
        ObjectStoreFullException => new(FailureKind.DiskFull, e.Message),
        ArgumentOutOfRangeException => new(FailureKind.OutOfRange, e.Message),
        ArgumentException => new(FailureKind.Argument, e.Message),
        JsonException => new(FailureKind.Broker, $"The node cannot read the request: {e.Message} Upgrade the voters first.")
        {
            Code = (int)BrokerErrorCode.InvalidRequest,
        },
        IOException or ReplicaException or OperationCanceledException => new(FailureKind.Unavailable, e.Message),
        _ => new(FailureKind.Broker, $"The node has failed with an unexpected error: {e}") { Code = (int)BrokerErrorCode.Internal },
    };

    public Exception ToException() => Kind switch
    {
        FailureKind.NotTaken => new NodeUnavailableException(Message) { HadNoEffect = true },
        FailureKind.NodeRefused => new NodeRefusedException((NodeRefusal)Code, Message),
        FailureKind.RegistrationRefused =>
            new RegistrationRefusedException(Message, Others) { TimeToLiveMax = TimeToLiveMax, EndsWithTheirSessions = EndsWithTheirSessions },

        // No process of a cluster asks to be alone.
        FailureKind.Occupied => new ClusterOccupiedException(new Session(Guid.Empty, "", new Dictionary<string, string>()), Others),
        FailureKind.Broker => new BrokerException((BrokerErrorCode)Code, Message),
        FailureKind.Tombstoned => new ObjectTombstonedException(ObjectId),
        FailureKind.ObjectMissing => new ObjectNotFoundException(Message),
        FailureKind.DiskFull => new ObjectStoreFullException(Message),
        FailureKind.OutOfRange => new ArgumentOutOfRangeException(Message, innerException: null),
        FailureKind.Argument => new ArgumentException(Message),
        _ => new NodeUnavailableException(Message),
    };
}

/// <summary>The numbers are part of the wire format. An unknown one counts as <see cref="Unavailable"/>.</summary>
internal enum FailureKind
{
    /// <summary>The outcome is unknown.</summary>
    Unavailable = 0,

    /// <summary>The call has had no effect, and may go to another node.</summary>
    NotTaken = 1,
    NodeRefused = 2,
    RegistrationRefused = 3,
    Occupied = 4,
    Broker = 5,
    Tombstoned = 6,
    ObjectMissing = 7,
    DiskFull = 8,
    OutOfRange = 9,
    Argument = 10,
}
