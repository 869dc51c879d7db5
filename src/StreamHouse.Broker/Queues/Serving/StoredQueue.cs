using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Queues.Leading;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Queues.Serving;

/// <summary>The rows of one queue, one for each partition. A partition that was added later begins at offset 0.</summary>
internal sealed record StoredQueue(string Group, TopicDescription Topic, IReadOnlyList<QueueRow> Rows)
{
    /// <summary>Sorts rows into queues. It leaves out those of other agent groups.</summary>
    public static List<StoredQueue> AllOf(IEnumerable<QueueRow> rows, QueueServices services)
    {
        List<StoredQueue> queues = [];
        foreach (IGrouping<TopicId, QueueRow> ofTopic in rows.GroupBy(row => row.Partition.Topic))
        {
            if (services.Topics.Find(ofTopic.Key) is { } topic)
            {
                queues.AddRange(ofTopic.GroupBy(row => row.Group)
                    .Where(same => services.StoredIdOf(GroupName.WithoutPrefix(same.Key)) == same.Key).Select(same => Of(topic, same)));
            }
        }
        return queues;
    }

    /// <summary>A row's counts with the offsets that no take has reached.</summary>
    public static QueueCounts CountsOf(QueueRow row, PartitionStatus log) =>
        row.Counts.Plus(new QueueCounts { Ready = log.CountFrom(row.Cursor), Expired = Math.Max(0, log.LogStartOffset - row.Cursor) });

    public TopicDescription? FindLetters(QueueServices services) => services.Topics.Find(services.RulesOf(Group).DeadLetters);

    public QueueStatus Describe(Dictionary<TopicPartition, PartitionStatus> logs, HashSet<TopicId> mirrors, QueueServices services)
    {
        List<string> warnings = [];
        if (Rows.FirstOrDefault(row => logs[row.Partition].LacksTail) is { } unled)
        {
            warnings.Add($"No leader has reported the end of partition {unled.Partition.Partition}, so more records may be ready.");
        }
        if (Rows.FirstOrDefault(row => row.IsFull) is { } full)
        {
            warnings.Add($"Partition {full.Partition.Partition} is at the limit of open records, so it reaches no new ones. None is lost. "
                + "Finish the open ones, or raise Queues:StateBytesMax.");
        }
        string letters = services.RulesOf(Group).DeadLetters;
        TopicDescription? target = services.Topics.Find(letters);
        bool mayBeTakenOver = LetterTopics.MayTakeOver(Group, target) && Rows.All(row => row.Counts.Rejected == 0);
        if (letters == Topic.Name && letters != QueueDefaults.DeadLettersOf(Group))
        {
            warnings.Add($"Topic '{letters}' cannot take its own dead letters, so this queue writes none.");
        }
        else if (letters.Length > 0 && !mayBeTakenOver && LetterTopics.FindObstacle(Group, letters, target) is { } obstacle)
        {
            warnings.Add($"Rejected records must wait for their dead letters. {obstacle}");
        }
        else if (target is not null && mirrors.Contains(target.Id))
        {
            warnings.Add($"Rejected records must wait for their dead letters. Topic '{letters}' is a mirror. Promote it.");
        }
        else if (target is { Config.IsSealed: true } && Rows.Any(row => row.Counts.Rejected > 0))
        {
            warnings.Add($"Rejected records must wait for their dead letters. Topic '{letters}' is sealed. Name another one, or unseal it.");
        }
        return new QueueStatus(Group, Topic, [.. Rows.Select(row => Describe(row, logs[row.Partition]))]) { Warnings = warnings };
    }

    private static QueuePartitionStatus Describe(QueueRow row, PartitionStatus log) => new(
        row.Partition.Partition, Math.Max(row.StartOffset, log.LogStartOffset), log.HighWatermark, log.LeaderEpoch, CountsOf(row, log), row.IsFull);

    private static StoredQueue Of(TopicDescription topic, IGrouping<string, QueueRow> rows)
    {
        Dictionary<int, QueueRow> stored = rows.ToDictionary(row => row.Partition.Partition);
        IEnumerable<QueueRow> all = Enumerable.Range(0, topic.Partitions)
            .Select(number => stored.GetValueOrDefault(number) ?? new QueueRow(rows.Key, new(topic.Id, number), 0, 0, 0, 0, default, IsFull: false));
        return new StoredQueue(GroupName.WithoutPrefix(rows.Key), topic, [.. all]);
    }
}
