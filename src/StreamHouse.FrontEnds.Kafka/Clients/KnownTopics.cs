using StreamHouse.Contracts.Topics;

namespace StreamHouse.FrontEnds.Kafka.Clients;

/// <summary>The topics that a connection uses, with the numbers of partitions that its client knows. Thread-safe.</summary>
internal sealed class KnownTopics
{
    // Each split ends a connection that has this many topics.
    private const int TopicsMax = 1024;

    private readonly Dictionary<TopicId, int> _partitions = [];
    private volatile TopicDescription? _last;
    private volatile bool _hasMovedKeys;

    /// <summary>Notes a topic to which the client writes. It may have learnt the partitions elsewhere, so an earlier number stays.</summary>
    public void NoteWrite(TopicDescription topic)
    {
        if (!ReferenceEquals(_last, topic))
        {
            _last = topic;
            lock (_partitions)
            {
                _ = _partitions.Count < TopicsMax && _partitions.TryAdd(topic.Id, topic.Partitions);
            }
        }
    }

    /// <summary>Notes the partitions that a response names.</summary>
    public void NoteMetadata(TopicId topic, int partitions)
    {
        lock (_partitions)
        {
            if (_partitions.Count < TopicsMax || _partitions.ContainsKey(topic))
            {
                _partitions[topic] = partitions;
            }
        }
    }

    /// <summary>Notes that a parent has refused a batch for its keys.</summary>
    public void NoteMovedKey() => _hasMovedKeys = true;

    /// <summary>Whether the client may place keys by an old number of partitions.</summary>
    /// <param name="split">The topics that were split lately.</param>
    /// <param name="hasNews">Whether one of them is new since the last call.</param>
    public bool AreOutdated(List<TopicDescription> split, bool hasNews)
    {
        if (_hasMovedKeys || split.Count == 0)
        {
            return _hasMovedKeys;
        }
        lock (_partitions)
        {
            return (hasNews && _partitions.Count == TopicsMax) || split.Exists(t => _partitions.GetValueOrDefault(t.Id, t.Partitions) < t.Partitions);
        }
    }
}
