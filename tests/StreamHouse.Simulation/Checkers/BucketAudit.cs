using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Scenarios;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Objects;

namespace StreamHouse.Simulation.Checkers;

/// <summary>
/// Checks that the bucket finally holds no garbage: no object of a deleted topic, no object whose records are all below their log starts, and no
/// orphan. Orphans with records above the committed end may stay, so that an operator can inspect them. <see cref="FinalAudit"/> checks that nothing
/// else is missing.
/// </summary>
internal static class BucketAudit
{
    // The time that an orphan needs to be found and deleted, with a margin; see EngineOptions.
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(15);

    // The last slice always stays, because it holds the producer state, and so do the older ones that complete this state.
    private const string Needed =
        """
        SELECT s.object_id FROM segments s JOIN topics t ON t.id = s.topic_id AND t.deleted_at IS NULL
          JOIN partition_leases l ON l.topic_id = s.topic_id AND l.partition = s.partition
         WHERE s.end_offset > l.log_start_offset OR s.end_offset = l.end_offset OR l.state_slices LIKE '%,' || s.base_offset || ',%'
        """;

    /// <summary>Waits until all garbage is deleted.</summary>
    /// <exception cref="InvariantException">Some garbage has stayed.</exception>
    public static async Task WaitAsync(SimRun run)
    {
        TimeSpan began = run.Kernel.Now;
        TimeSpan until = began + Limit;
        while (await FindLeftoverAsync(run.World) is { } key)
        {
            if (run.Kernel.Now > until)
            {
                throw new InvariantException($"Nothing refers to {key} any more, and it was not collected within {Limit} of a healthy world.");
            }
            await run.Kernel.DelayAsync(TimeSpan.FromSeconds(30));
        }
        run.Idle += run.Kernel.Now - began;
    }

    /// <summary>Returns the first object that is garbage, or null.</summary>
    public static async Task<string?> FindLeftoverAsync(SimWorld world)
    {
        HashSet<Guid> needed = [.. await world.Database.Executor.ReadAsync(sql => sql.Query(Needed, row => row.Guid(0)), CancellationToken.None)];
        Dictionary<TopicPartition, long>? ends = null;
        foreach ((string key, SimObject stored) in world.Bucket.Objects)
        {
            if (SegmentKeys.TryParseObjectId(key, out Guid id) && !needed.Contains(id))
            {
                ends ??= (await world.Database.Store.ListLeasesAsync(CancellationToken.None)).Where(l => !l.TopicDeleted).ToDictionary(l => l.Partition, l => l.EndOffset);
                if (SegmentKeys.IsShared(key) || !IsUncommitted(stored.Bytes, ends))
                {
                    return key;
                }
            }
        }
        return null;
    }

    // Evaluate this at a single moment: an object could be deleted while the audit waits for a response.
    private static bool IsUncommitted(byte[] stored, Dictionary<TopicPartition, long> ends)
    {
        SegmentFooter footer = SegmentFooter.Parse(stored.AsSpan(stored.Length - SegmentLayout.FooterBytes), stored.Length);
        SegmentTable table = SegmentTable.Parse(stored.AsSpan((int)footer.TablePosition, footer.TableLength), footer.TablePosition);
        return table.Slices.Any(s => ends.TryGetValue(s.Partition, out long end) && s.EndOffset > end);
    }
}
