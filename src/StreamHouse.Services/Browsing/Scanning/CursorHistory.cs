using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Reading;

namespace StreamHouse.Services.Browsing.Scanning;

/// <summary>Names the history of a cursor's ranges.</summary>
/// <param name="Mark">See <see cref="IHistoryMarks"/>.</param>
/// <param name="Epochs">For each range, the leader epoch in which the log had reached its end, or -1.</param>
internal sealed record CursorHistory(string? Mark, IReadOnlyList<long> Epochs)
{
    /// <summary>Checks that the logs still have the history of a cursor, and names that of the next one.</summary>
    /// <param name="broker">The cluster.</param>
    /// <param name="cursor">The client's cursor.</param>
    /// <param name="partitions">The partitions of this page.</param>
    /// <param name="ranges">Their ranges. They are found first, because an epoch that ended before its range would look like a divergence.</param>
    /// <param name="ct">Cancels the lookups.</param>
    /// <returns>Null if a server before 0.7 may get the cursor.</returns>
    /// <exception cref="FormatException">The history is lost.</exception>
    public static async Task<CursorHistory?> FollowAsync(
        IBroker broker, SearchCursor cursor, TopicPartition[] partitions, IReadOnlyList<OffsetRange> ranges, CancellationToken ct)
    {
        IReadOnlyList<PartitionStatus> logs = await broker.Partitions.ReadAsync(partitions, ct);
        for (int i = 0; i < cursor.History?.Epochs.Count; i++)
        {
            ReadHistory read = new(cursor.History.Epochs[i], cursor.History.Mark);
            if (await read.FindDivergenceAsync(broker.Partitions, partitions[i], cursor.Ranges[i].To, logs[i].LeaderEpoch, ct) is not null)
            {
                throw new FormatException("The topic was restored since this search began, and may have other records. Begin the search again.");
            }
        }
        if (broker.Cluster.HasOlderServers)
        {
            return null;
        }
        string? mark = await broker.Partitions.Marks.MarkAsync([.. logs.Select(log => (log.Partition, log.LeaderEpoch))], cursor.History?.Mark, ct);
        return new CursorHistory(mark, [.. logs.Zip(ranges, (log, range) => range.To <= log.HighWatermark ? log.LeaderEpoch : -1)]);
    }
}
