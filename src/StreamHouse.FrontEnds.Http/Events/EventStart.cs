using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Http.Consume;

namespace StreamHouse.FrontEnds.Http.Events;

/// <summary>Finds where an event stream begins, and whether the topic still has the history that a resumed one has read.</summary>
/// <param name="resumed">The id that the client has sent. Null for its first request.</param>
internal sealed class EventStart(IBroker broker, TopicDescription topic, StartPosition start, EventId? resumed)
{
    /// <summary>Whether the id is from an earlier topic of this name.</summary>
    public bool IsOfOtherTopic => resumed?.Topic is { } id && id != topic.Id;

    public async Task<EventPositions> FindAsync(int[] partitions, List<PartitionElsewhere> elsewhere, CancellationToken ct)
    {
        var positions = new EventPosition[partitions.Length];
        for (int i = 0; i < partitions.Length; i++)
        {
            int partition = partitions[i];
            positions[i] = PositionInId(partition);
            if (positions[i].Offset == EventPosition.Unknown && !elsewhere.Exists(e => e.Partition == partition))
            {
                positions[i] = await FindFirstAsync(new TopicPartition(topic.Id, partition), ct);
            }
        }
        return new EventPositions(topic.Id, partitions, positions);
    }

    /// <summary>Returns a gap for each partition of the earlier topic that the stream follows.</summary>
    public IEnumerable<EventGap> GapsOfOtherTopic(int[] partitions) => partitions.Select(partition =>
        new EventGap(partition, Math.Max(0, resumed!.Positions.GetValueOrDefault(partition).Offset), To: 0) { Replaced = true });

    /// <summary>Returns the offset from which the log differs from the one that the client has read, as after a restore. Null if it does not.</summary>
    public async Task<long?> FindDivergenceAsync(int partition, CancellationToken ct)
    {
        EventPosition position = PositionInId(partition);
        if (position.Epoch == EventPosition.Unknown || position.Offset <= 0)
        {
            return null;
        }
        EpochEnd end = await broker.Partitions.FindEpochEndAsync(new TopicPartition(topic.Id, partition), position.Epoch, ct);

        // This log has not reached the client's epoch, so nothing shows where the two histories part.
        long common = end == EpochEnd.Unknown ? 0 : end.EndOffset;
        return common < position.Offset ? common : null;
    }

    // The client needs all records of a new topic, and of a partition that was added while it was away.
    private EventPosition PositionInId(int partition)
    {
        EventPosition first = new(0, EventPosition.Unknown);
        if (resumed is null)
        {
            return first with { Offset = EventPosition.Unknown };
        }
        return IsOfOtherTopic ? first : resumed.Positions.GetValueOrDefault(partition, first);
    }

    // The offset comes first. An epoch that ended before it would look like a divergence.
    private async Task<EventPosition> FindFirstAsync(TopicPartition partition, CancellationToken ct)
    {
        long offset = await start.FindAsync(broker, partition, ct);
        PartitionStatus status = broker.Partitions.Describe(partition);
        return new EventPosition(offset, status.Online ? status.LeaderEpoch : EventPosition.Unknown);
    }
}
