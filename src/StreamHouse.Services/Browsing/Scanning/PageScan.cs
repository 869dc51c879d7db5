namespace StreamHouse.Services.Browsing.Scanning;

/// <summary>Merges the matches of partitions by their time, until a page is full or its time is over.</summary>
internal static class PageScan
{
    /// <summary>After this time, a page reports its progress, and other searches get their turn.</summary>
    private static readonly TimeSpan Time = TimeSpan.FromMilliseconds(200);

    // The order needs a chunk of every partition. If a slow store makes that take too long, the page uses only the partitions read so far.
    private static readonly TimeSpan BeginningMax = TimeSpan.FromSeconds(5);

    /// <summary>Returns the matches in their order. At least one scan advances, unless all are done.</summary>
    public static async Task<List<(PartitionScan Scan, long Offset)>> FindAsync(
        IReadOnlyList<PartitionScan> scans, ChunkReader reader, int limit, TimeProvider clock)
    {
        long began = clock.GetTimestamp();
        long leftBefore = scans.Sum(scan => scan.Left.Count);
        PriorityQueue<PartitionScan, long> open = new();
        foreach (PartitionScan scan in scans.Where(scan => !scan.IsDone).TakeWhile((_, i) => i == 0 || clock.GetElapsedTime(began) < BeginningMax))
        {
            await scan.ReadOnAsync(reader);
            open.Enqueue(scan, scan.Rank);
        }
        List<(PartitionScan, long)> matches = [];
        while (matches.Count < limit && open.TryDequeue(out PartitionScan? next, out _))
        {
            if (next.HasMatch)
            {
                matches.Add((next, next.Take()));
            }
            else if (next.IsDone)
            {
                continue;
            }
            else if (clock.GetElapsedTime(began) >= Time && scans.Sum(scan => scan.Left.Count) < leftBefore)
            {
                break;
            }
            else
            {
                // Reads from memory complete at once. Without this, the search would keep its thread from the requests of producers.
                await Task.Yield();
                await next.ReadOnAsync(reader);
            }
            open.Enqueue(next, next.Rank);
        }
        return matches;
    }
}
