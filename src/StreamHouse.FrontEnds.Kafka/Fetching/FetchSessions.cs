using System.Security.Cryptography;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Fetch;

namespace StreamHouse.FrontEnds.Kafka.Fetching;

/// <summary>What a fetch must read and answer.</summary>
/// <param name="Error">Set if the session is unknown or the request is not its next one. Then there is nothing to read.</param>
/// <param name="SessionId">The session id for the answer, or 0 for none.</param>
/// <param name="Partitions">The partitions in the order to read them, each with the client's current position.</param>
/// <param name="Session">The session, or null for none.</param>
/// <param name="IsIncremental">Whether the answer contains only partitions with news.</param>
internal readonly record struct FetchPlan(
    KafkaErrorCode Error, int SessionId, FetchTarget[] Partitions, FetchSession? Session, bool IsIncremental);

/// <summary>A partition to read.</summary>
/// <param name="State">The partition, and what its client knows about it.</param>
/// <param name="Wanted">The client's current position and limits.</param>
internal readonly record struct FetchTarget(SessionPartition State, FetchPartitionView Wanted);

/// <summary>
/// The fetch sessions of all clients. Their number and the number of their partitions are limited. A client that finds no room is served without a
/// session, which the protocol always allows. Safe for concurrent use. The lock guards only the count and the order of sessions and is never held
/// together with a session's own lock.
/// </summary>
/// <remarks>
/// A session keeps partitions that its client cannot read, because the client may get the right later. All sessions together keep few of them, so
/// that clients without rights can take at most a tenth of the sessions, and little memory.
/// </remarks>
internal sealed class FetchSessions(KafkaOptions options, TimeProvider clock)
{
    private const int InitialEpoch = 0;
    private const int FinalEpoch = -1;

    private readonly Lock _gate = new();
    private readonly Dictionary<int, FetchSession> _sessions = [];
    private readonly LinkedList<FetchSession> _byUse = [];
    private int _partitions;
    private int _denied;

    /// <summary>Number of sessions.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _sessions.Count;
            }
        }
    }

    /// <summary>Number of partitions in all sessions.</summary>
    public int Partitions
    {
        get
        {
            lock (_gate)
            {
                return _partitions;
            }
        }
    }

    /// <summary>Number of partitions in a session. 0 if the session does not exist.</summary>
    public int PartitionsOf(int id)
    {
        if (id == 0)
        {
            return 0;
        }
        lock (_gate)
        {
            return _sessions.GetValueOrDefault(id)?.Counted ?? 0;
        }
    }

    /// <summary>Applies a request to its session, begins a new session, or serves the request without one.</summary>
    /// <param name="request">The request.</param>
    /// <param name="usesTopicIds">Whether it identifies topics by id.</param>
    /// <param name="denied">
    /// How many of its partitions the client cannot read. If there is no room for them, the client continues without a session.
    /// </param>
    public FetchPlan Begin(FetchRequestView request, bool usesTopicIds, int denied = 0) =>
        request.SessionEpoch is InitialEpoch or FinalEpoch
            ? BeginFull(request, usesTopicIds, denied)
            : BeginIncremental(request, usesTopicIds, denied);

    private FetchPlan BeginFull(FetchRequestView request, bool usesTopicIds, int denied)
    {
        // One partition cannot repeat, so it needs no table.
        if (request is { SessionEpoch: FinalEpoch, SessionId: 0, Topics: [var topic], Partitions: [var only], ForgottenTopics: [] })
        {
            SessionPartition partition = new(new FetchKey(topic.Name, topic.TopicId, only.PartitionIndex));
            return new FetchPlan(KafkaErrorCode.None, 0, [new FetchTarget(partition, only)], null, IsIncremental: false);
        }
        bool wantsSession = request.SessionEpoch == InitialEpoch && request.Partitions.Length > 0;
        FetchSession session;
        lock (_gate)
        {
            if (_sessions.TryGetValue(request.SessionId, out FetchSession? old))
            {
                Remove(old);
            }
            session = new FetchSession(wantsSession ? FreeId() : 0, usesTopicIds);
        }
        FetchTarget[] targets = session.Update(request);
        return wantsSession && TryAdd(session, targets.Length, denied)
            ? new FetchPlan(KafkaErrorCode.None, session.Id, targets, session, IsIncremental: false)
            : new FetchPlan(KafkaErrorCode.None, 0, targets, null, IsIncremental: false);
    }

    private FetchPlan BeginIncremental(FetchRequestView request, bool usesTopicIds, int denied)
    {
        FetchSession? session;
        lock (_gate)
        {
            if (!_sessions.TryGetValue(request.SessionId, out session))
            {
                return Failed(KafkaErrorCode.FetchSessionIdNotFound);
            }
        }
        if (session.UsesTopicIds != usesTopicIds)
        {
            return Failed(KafkaErrorCode.FetchSessionTopicIdError);
        }
        if (session.TryContinue(request) is not { } targets)
        {
            return Failed(KafkaErrorCode.InvalidFetchSessionEpoch);
        }

        // If the session was evicted or has grown too large, the client starts again with a full fetch. If there is no room, that is served without a
        // session.
        return !TryCount(session, targets.Length, denied) ? Failed(KafkaErrorCode.FetchSessionIdNotFound)
            : targets.Length == 0 ? new FetchPlan(KafkaErrorCode.None, 0, [], null, IsIncremental: true)
            : new FetchPlan(KafkaErrorCode.None, session.Id, targets, session, IsIncremental: true);
    }

    private static FetchPlan Failed(KafkaErrorCode error) => new(error, 0, [], null, IsIncremental: true);

    private bool TryAdd(FetchSession session, int partitions, int denied)
    {
        lock (_gate)
        {
            if (!HasRoomForDenied(denied) || !TryMakeRoom(partitions) || !_sessions.TryAdd(session.Id, session))
            {
                return false;
            }
            session.Counted = partitions;
            session.LastUsed = clock.GetTimestamp();
            session.Place = _byUse.AddLast(session);
            _partitions += partitions;
            CountDenied(session, denied);
            return true;
        }
    }

    // Removes a session without partitions.
    private bool TryCount(FetchSession session, int partitions, int denied)
    {
        lock (_gate)
        {
            if (session.Place is null)
            {
                return false;
            }
            _partitions += partitions - session.Counted;
            session.Counted = partitions;
            session.LastUsed = clock.GetTimestamp();
            _byUse.Remove(session.Place);
            _byUse.AddLast(session.Place);
            bool hasRoom = _partitions <= options.FetchSessionPartitionsMax && HasRoomForDenied(denied);
            if (partitions == 0 || !hasRoom)
            {
                Remove(session);
            }
            else
            {
                CountDenied(session, denied);
            }
            return hasRoom;
        }
    }

    private bool HasRoomForDenied(int denied) => denied <= (options.FetchSessionsMax / 10) - _denied;

    private void CountDenied(FetchSession session, int denied)
    {
        session.Denied += denied;
        _denied += denied;
    }

    private bool TryMakeRoom(int partitions)
    {
        if (partitions > options.FetchSessionPartitionsMax)
        {
            return false;
        }
        while (_sessions.Count >= options.FetchSessionsMax || _partitions + partitions > options.FetchSessionPartitionsMax)
        {
            if (_byUse.First is not { Value: { } oldest } || clock.GetElapsedTime(oldest.LastUsed) < options.FetchSessionIdleTimeout)
            {
                return false;
            }
            Remove(oldest);
        }
        return true;
    }

    private void Remove(FetchSession session)
    {
        _sessions.Remove(session.Id);
        _byUse.Remove(session.Place!);
        session.Place = null;
        _partitions -= session.Counted;
        _denied -= session.Denied;
    }

    private int FreeId()
    {
        int id;
        do
        {
            id = RandomNumberGenerator.GetInt32(1, int.MaxValue);
        }
        while (_sessions.ContainsKey(id));
        return id;
    }
}
