using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Partitions;

/// <summary>Offset queries that need several questions.</summary>
public static class OffsetQueries
{
    private const int AskedAheadMax = 256;

    /// <summary>Looks up an offset for a request about one partition. See <see cref="IPartitions.FindOffsetAsync"/>.</summary>
    public static Task<OffsetResult> FindOffsetAsync(
        this IPartitions all, TopicPartition partition, OffsetQuery query, long timestampMs, ReadConsistency consistency, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(all);
        return all.FindOffsetAsync(partition, query, timestampMs, consistency, new OffsetPatience(), ct);
    }

    /// <summary>
    /// Finds the offset of the first record at a time or later. If there is none, the end of the log, so that the reader gets every later record.
    /// </summary>
    /// <param name="all">The partitions of the server.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="timestampMs">The time, in ms since 1970.</param>
    /// <param name="consistency">How fresh the answer must be.</param>
    /// <param name="ct">Cancels the search.</param>
    public static async Task<long> FindStartAsync(
        this IPartitions all, TopicPartition partition, long timestampMs, ReadConsistency consistency, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(all);

        // Find the end first. In the other order, records appended between the two queries would be skipped.
        OffsetResult end = await all.FindOffsetAsync(partition, OffsetQuery.LatestStable, -1, consistency, ct);
        OffsetResult found = await all.FindOffsetAsync(partition, OffsetQuery.ByTimestamp, timestampMs, consistency, ct);
        return found.Offset >= 0 ? found.Offset : end.Offset;
    }

    /// <summary>
    /// Finds an offset in each partition, as the caller enumerates the answers. Linearizable queries run up to 256 ahead, so that they share reads of
    /// the metadata. Other queries run one at a time.
    /// </summary>
    /// <param name="all">The partitions of the server.</param>
    /// <param name="partitions">The partitions to ask about.</param>
    /// <param name="query">Which offset to find.</param>
    /// <param name="timestampMs">For <see cref="OffsetQuery.ByTimestamp"/>: ms since 1970.</param>
    /// <param name="consistency">How fresh the answers must be.</param>
    /// <param name="ct">Cancels the waits.</param>
    /// <returns>The answers in the order of the partitions. Each may fail with <see cref="BrokerException"/>.</returns>
    public static IEnumerable<Task<OffsetResult>> FindOffsets(
        this IPartitions all, IEnumerable<TopicPartition> partitions, OffsetQuery query, long timestampMs, ReadConsistency consistency,
        CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(all);
        ArgumentNullException.ThrowIfNull(partitions);
        return Ask();

        IEnumerable<Task<OffsetResult>> Ask()
        {
            int ahead = consistency == ReadConsistency.Linearizable ? AskedAheadMax : 1;
            Queue<Task<OffsetResult>> asked = new(ahead);
            OffsetPatience patience = new();
            foreach (TopicPartition partition in partitions)
            {
                if (asked.Count == ahead)
                {
                    yield return asked.Dequeue();
                }
                asked.Enqueue(all.FindOffsetAsync(partition, query, timestampMs, consistency, patience, ct));
            }
            while (asked.TryDequeue(out Task<OffsetResult>? answer))
            {
                yield return answer;
            }
        }
    }
}
