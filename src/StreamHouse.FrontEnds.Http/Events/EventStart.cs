using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Http.Consume;
using StreamHouse.Services.Reading;

namespace StreamHouse.FrontEnds.Http.Events;

/// <summary>Finds where an event stream begins, and whether the topic still has the history that a resumed one has read.</summary>
/// <param name="resumed">The id that the client has sent. Null for its first request.</param>
internal sealed class EventStart(IBroker broker, TopicDescription topic, StartPosition start, EventId? resumed)
{
    public async Task<EventPositions> FindAsync(int[] partitions, List<PartitionElsewhere> elsewhere, CancellationToken ct)
    {
        var positions = new EventPosition[partitions.Length];
        for (int i = 0; i < partitions.Length; i++)
        {
            int partition = partitions[i];
            positions[i] = PositionInId(partition);
            if (positions[i].Offset == EventPosition.Unknown && !elsewhere.Exists(e => e.Partition == partition))
            {
                positions[i] = new EventPosition(await start.FindAsync(broker, new TopicPartition(topic.Id, partition), ct), EventPosition.Unknown);
            }
        }
        return new EventPositions(topic.Id, partitions, positions, resumed?.Mark) { IsPlain = broker.Cluster.HasOlderServers };
    }

    /// <summary>Moves back to where the logs differ from those that the client has read, and ties the positions to this history.</summary>
    /// <param name="positions">The positions. They stay sound at each gap, and after a failure.</param>
    /// <param name="report">Gets each gap.</param>
    /// <param name="ct">Cancels the lookups.</param>
    /// <exception cref="BrokerException">The client must reconnect to find out.</exception>
    public async Task RewindAsync(EventPositions positions, Action<EventGap> report, CancellationToken ct)
    {
        if ((resumed?.Topic ?? topic.Id) != topic.Id || (resumed?.Mark is { } mark && await broker.Partitions.Marks.IsLostAsync(mark, ct)))
        {
            positions.StartOver().ForEach(report);
        }

        // The offsets were found first. An epoch that ended before its offset would look like a divergence.
        PartitionStatus[] logs = [.. positions.Followed.Select(index => broker.Partitions.Describe(new TopicPartition(topic.Id, positions.Partition(index))))];
        foreach ((int index, PartitionStatus log) in positions.Followed.Zip(logs))
        {
            ReadHistory read = new(positions.EpochOf(index), Mark: null);
            if (await read.FindDivergenceAsync(broker.Partitions, log.Partition, positions[index], leaderEpoch: -1, ct) is { } common)
            {
                report(positions.Rewind(index, common));
            }
        }

        // An offset that a client has written itself may lie beyond the end.
        await positions.FollowEpochsAsync(
            broker.Partitions.Marks,
            i => logs[i].Online && (resumed is null || positions[positions.Followed[i]] <= logs[i].HighWatermark) ? logs[i].LeaderEpoch : EventPosition.Unknown,
            ct);
    }

    // The client needs all records of a partition that was added while it was away.
    private EventPosition PositionInId(int partition) => resumed is null
        ? new EventPosition(EventPosition.Unknown, EventPosition.Unknown)
        : resumed.Positions.GetValueOrDefault(partition, new EventPosition(0, EventPosition.Unknown));
}
