using System.Collections.Immutable;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Topics;

/// <summary>The live topics, as the metadata has them. Reads take no lock and see a consistent snapshot.</summary>
internal sealed class TopicCatalog(TimeProvider clock) : ITopicCatalog
{
    private readonly Lock _lock = new();
    private readonly DeletedTopics _deleted = new(clock);
    private volatile State _state = new(
        ImmutableSortedDictionary.Create<string, TopicDescription>(StringComparer.Ordinal), ImmutableDictionary<TopicId, TopicDescription>.Empty, 0);

    /// <summary>The catalog has a new description of a split topic. Handlers must be short.</summary>
    public event Action? SplitsChanged;

    public long Version => _state.Version;

    /// <summary>Live topics in name order.</summary>
    public IEnumerable<TopicDescription> All => _state.ByName.Values;

    /// <summary>Number of live topics.</summary>
    public int Count => _state.ByName.Count;

    /// <summary>Number of their partitions.</summary>
    public int PartitionCount => All.Sum(t => t.Partitions);

    public TopicDescription? Find(string name) => _state.ByName.GetValueOrDefault(name);

    public TopicDescription? Find(TopicId id) => _state.ById.GetValueOrDefault(id);

    public TopicDescription? FindDeleted(string name) => _deleted.Find(name);

    public IReadOnlyList<TopicDescription> List() => [.. All];

    /// <summary>Whether a partition exists.</summary>
    public bool Contains(TopicPartition partition) =>
        Find(partition.Topic) is { } topic && (uint)partition.Partition < (uint)topic.Partitions;

    /// <summary>Explains why this process does not serve a partition: it does not exist, or another process leads it.</summary>
    public (BrokerErrorCode Code, string Message) ExplainNotLed(TopicPartition partition) => Find(partition.Topic) switch
    {
        null => (BrokerErrorCode.UnknownTopic, $"There is no topic with the id {partition.Topic}."),
        { } topic when !Contains(partition) => (BrokerErrorCode.UnknownPartition,
            $"Topic '{topic.Name}' has no partition {partition.Partition}; its partitions are 0 to {topic.Partitions - 1}."),
        _ => (BrokerErrorCode.NotLeader, "Another process leads this partition. Refresh the metadata."),
    };

    /// <summary>Adds or replaces topics.</summary>
    public void Put(params IReadOnlyCollection<TopicDescription> topics)
    {
        lock (_lock)
        {
            ImmutableSortedDictionary<string, TopicDescription>.Builder byName = _state.ByName.ToBuilder();
            ImmutableDictionary<TopicId, TopicDescription>.Builder byId = _state.ById.ToBuilder();
            foreach (TopicDescription topic in topics)
            {
                byName[topic.Name] = topic;
                byId[topic.Id] = topic;
            }
            _state = new State(byName.ToImmutable(), byId.ToImmutable(), _state.Version + topics.Count);
        }
        if (topics.Any(static t => t.Splits is not null))
        {
            SplitsChanged?.Invoke();
        }
    }

    /// <summary>Removes a topic.</summary>
    public void Remove(TopicDescription topic)
    {
        // Remember the deletion first, so that a reader who misses the topic finds it among the deleted ones.
        _deleted.Add(topic);
        lock (_lock)
        {
            State state = _state;
            _state = new State(state.ByName.Remove(topic.Name), state.ById.Remove(topic.Id), state.Version + 1);
        }
    }

    private sealed record State(
        ImmutableSortedDictionary<string, TopicDescription> ByName, ImmutableDictionary<TopicId, TopicDescription> ById, long Version);
}
