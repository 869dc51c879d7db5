using System.Runtime.CompilerServices;
using StreamHouse.Broker.Groups;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Reading;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Monitoring;

/// <summary>Reads the positions of all groups part by part, with the state of their partitions, whoever leads those.</summary>
internal sealed class LagReader(IGroupStore groups, IQueues queues, ITopicCatalog catalog, LedPartitions led, PartitionMarks marks)
{
    private const int PartPositionsMin = 5000;

    /// <summary>Reads all positions, and the state of each partition once.</summary>
    /// <param name="visit">Gets the positions of some whole groups, and the states read so far.</param>
    /// <param name="ct">Cancels the read.</param>
    public async Task ReadAsync(Action<List<GroupPosition>, IReadOnlyDictionary<TopicPartition, PartitionStatus>> visit, CancellationToken ct)
    {
        Dictionary<TopicPartition, PartitionStatus> logs = [];
        List<GroupPosition> part = [];
        await foreach (IEnumerable<GroupPosition> group in ListGroupsAsync(ct))
        {
            part.AddRange(group);
            if (part.Count >= PartPositionsMin)
            {
                await VisitAsync();
            }
        }
        await VisitAsync();

        async Task VisitAsync()
        {
            IEnumerable<TopicPartition> unread = part.Select(position => position.Partition).Distinct().Where(p => !logs.ContainsKey(p));
            foreach (PartitionStatus log in await marks.ReadAsync([.. unread.Select(led.Describe)], ct))
            {
                logs[log.Partition] = log;
            }
            visit(part, logs);
            part = [];
        }
    }

    private async IAsyncEnumerable<IEnumerable<GroupPosition>> ListGroupsAsync([EnumeratorCancellation] CancellationToken ct)
    {
        Dictionary<string, HashSet<string>> subscribed = (await groups.ListMembersAsync(ct))
            .Where(stored => !stored.Group.IsShare).ToDictionary(stored => stored.Group.Group, stored => StoredReaders.ListTopics(stored) ?? []);
        for (string? from = ""; from is not null;)
        {
            (IReadOnlyList<CommittedOffset> page, from) = await groups.ReadOffsetPageAsync(from, ct);
            foreach (IGrouping<string, CommittedOffset> offsets in page.GroupBy(offset => offset.Group))
            {
                subscribed.Remove(offsets.Key, out HashSet<string>? topics);
                yield return GroupPosition.OfConsumers(offsets.Key, offsets.ToDictionary(o => o.Partition, o => o.Offset), topics ?? [], catalog);
            }
        }
        foreach ((string group, HashSet<string> topics) in subscribed)
        {
            yield return GroupPosition.OfConsumers(group, new Dictionary<TopicPartition, long>(), topics, catalog);
        }
        foreach (IGrouping<string, QueueStatus> group in (await queues.ListAsync(group: null, topic: null, ct)).GroupBy(queue => queue.Group))
        {
            yield return group.SelectMany(queue => queue.ListPositions());
        }
    }
}
