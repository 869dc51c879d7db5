using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Reading;
using StreamHouse.Broker.Topics;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Monitoring;

/// <summary>Reads the offsets of all groups page by page, with the state of their partitions, whoever leads those.</summary>
internal sealed class LagReader(IGroupStore groups, TopicCatalog catalog, LedPartitions led, PartitionMarks marks)
{
    /// <summary>Reads all pages, and the state of each partition once.</summary>
    /// <param name="visit">Gets the offsets of some whole groups in existing partitions, sorted by group, and the states read so far.</param>
    /// <param name="ct">Cancels the read.</param>
    public async Task ReadAsync(Action<List<CommittedOffset>, IReadOnlyDictionary<TopicPartition, PartitionStatus>> visit, CancellationToken ct)
    {
        Dictionary<TopicPartition, PartitionStatus> logs = [];
        for (string? from = ""; from is not null;)
        {
            (IReadOnlyList<CommittedOffset> page, from) = await groups.ReadOffsetPageAsync(from, ct);
            List<CommittedOffset> offsets = [.. page.Where(o => catalog.Contains(o.Partition))];
            IEnumerable<TopicPartition> unread = offsets.Select(o => o.Partition).Distinct().Where(p => !logs.ContainsKey(p));
            foreach (PartitionStatus log in await marks.ReadAsync([.. unread.Select(led.Describe)], ct))
            {
                logs[log.Partition] = log;
            }
            visit(offsets, logs);
        }
    }
}
