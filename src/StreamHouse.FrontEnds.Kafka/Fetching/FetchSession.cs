using StreamHouse.Kafka.Fetch;

namespace StreamHouse.FrontEnds.Kafka.Fetching;

/// <summary>
/// A fetch session (KIP-227): the partitions that a client reads repeatedly. The client sends only changes to this list, and the answers contain only
/// partitions with news. Safe for concurrent use, except for members that name their own lock.
/// </summary>
internal sealed class FetchSession(int id, bool usesTopicIds)
{
    private readonly Lock _lock = new();
    private readonly List<SessionPartition> _partitions = [];
    private readonly Dictionary<FetchKey, SessionPartition> _byKey = [];
    private int _epoch = 1;

    /// <summary>The session's id. 0 for a fetch without a session.</summary>
    public int Id => id;

    /// <summary>Whether requests identify topics by id.</summary>
    public bool UsesTopicIds => usesTopicIds;

    /// <summary>When the session was last used, as a timestamp of the clock. Guarded by the lock of <see cref="FetchSessions"/>.</summary>
    public long LastUsed { get; set; }

    /// <summary>
    /// The session's node in the list of all sessions, which is ordered by last use. Guarded by the lock of <see cref="FetchSessions"/>.
    /// </summary>
    public LinkedListNode<FetchSession>? Place { get; set; }

    /// <summary>The number of partitions that <see cref="FetchSessions"/> has counted for this session. Guarded by the lock of that class.</summary>
    public int Counted { get; set; }

    /// <summary>How many partitions the session's requests have named without a right. Guarded by the lock of <see cref="FetchSessions"/>.</summary>
    public int Denied { get; set; }

    /// <summary>Applies a request: adds, changes and removes partitions.</summary>
    /// <returns>All partitions of the session, in the order to read them.</returns>
    public FetchTarget[] Update(FetchRequestView request)
    {
        lock (_lock)
        {
            Apply(request);
            return InTurn();
        }
    }

    /// <summary>Like <see cref="Update"/>, but only if the request is the next of this session; otherwise returns null.</summary>
    public FetchTarget[]? TryContinue(FetchRequestView request)
    {
        lock (_lock)
        {
            if (request.SessionEpoch != _epoch)
            {
                return null;
            }
            _epoch = _epoch == int.MaxValue ? 1 : _epoch + 1;
            Apply(request);
            return InTurn();
        }
    }

    /// <summary>Notes what the answer says about a partition; see <see cref="SessionPartition.Tell"/>.</summary>
    public bool Tell(SessionPartition partition, in FetchPartitionResult result)
    {
        lock (_lock)
        {
            return partition.Tell(result);
        }
    }

    /// <summary>
    /// Moves the partitions that had records in an answer behind all others. So each partition is the first one after a while, and a first batch is
    /// returned even if it is larger than the limits.
    /// </summary>
    /// <param name="targets">The partitions of the answer, in its order.</param>
    /// <param name="results">The answer for each of them.</param>
    public void EndTurn(FetchTarget[] targets, FetchPartitionResult[] results)
    {
        lock (_lock)
        {
            List<SessionPartition>? served = null;
            for (int i = 0; i < targets.Length; i++)
            {
                if (results[i].RecordsBytes > 0 && !targets[i].State.IsForgotten)
                {
                    targets[i].State.IsServed = true;
                    (served ??= new(targets.Length)).Add(targets[i].State);
                }
            }
            if (served is null)
            {
                return;
            }
            _partitions.RemoveAll(static p => p.IsServed);
            foreach (SessionPartition partition in served)
            {
                partition.IsServed = false;
                _partitions.Add(partition);
            }
        }
    }

    private void Apply(FetchRequestView request)
    {
        foreach (ref readonly FetchTopicView topic in request.Topics)
        {
            foreach (ref readonly FetchPartitionView wanted in request.PartitionsOf(topic))
            {
                Set(new FetchKey(topic.Name, topic.TopicId, wanted.PartitionIndex), wanted);
            }
        }
        bool forgets = false;
        foreach (ref readonly FetchTopicView topic in request.ForgottenTopics)
        {
            foreach (int partition in request.ForgottenPartitionsOf(topic))
            {
                if (_byKey.Remove(new FetchKey(topic.Name, topic.TopicId, partition), out SessionPartition? forgotten))
                {
                    forgotten.IsForgotten = forgets = true;
                }
            }
        }
        if (forgets)
        {
            _partitions.RemoveAll(static p => p.IsForgotten);
        }
    }

    private FetchTarget[] InTurn()
    {
        var targets = new FetchTarget[_partitions.Count];
        for (int i = 0; i < targets.Length; i++)
        {
            targets[i] = new FetchTarget(_partitions[i], _partitions[i].Wanted);
        }
        return targets;
    }

    private void Set(in FetchKey key, in FetchPartitionView wanted)
    {
        if (!_byKey.TryGetValue(key, out SessionPartition? partition))
        {
            partition = new SessionPartition(key);
            _byKey.Add(key, partition);
            _partitions.Add(partition);
        }
        partition.Wanted = wanted;
    }
}
