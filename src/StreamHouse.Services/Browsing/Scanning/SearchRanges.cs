using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Security;
using FetchRequest = StreamHouse.Contracts.Partitions.FetchRequest;

namespace StreamHouse.Services.Browsing.Scanning;

/// <summary>Finds the offsets that a search must read.</summary>
internal sealed class SearchRanges(IPartitions log, TopicDescription topic, SearchRecordsRequest request, CancellationToken ct)
{
    // Shorter than the timeouts of clients and proxies.
    private static readonly TimeSpan LiveWaitMax = TimeSpan.FromSeconds(5);

    // Lookups that run together share their reads of the metadata. But each search by time may load a part of an object.
    private int LookupsMax => request.HasSinceMs || request.HasUntilMs ? 8 : SearchCursor.PartitionsMax;

    /// <summary>Finds the ranges of a new search.</summary>
    public async Task<OffsetRange[]> FindAsync(int[] partitions)
    {
        OffsetPatience patience = new();
        List<OffsetRange> ranges = [];
        foreach (int[] some in partitions.Chunk(LookupsMax))
        {
            ranges.AddRange(await Task.WhenAll(some.Select(partition => FindAsync(new TopicPartition(topic.Id, partition), patience))));
        }
        return [.. ranges];
    }

    /// <summary>Waits for new records, and extends the ranges to them. Partitions without a range are new, so all their records are.</summary>
    public async Task<OffsetRange[]> AwaitNewAsync(CheckedFetch reader, int[] partitions, IReadOnlyList<OffsetRange> known, IFetchBudget memory)
    {
        FetchPartition[] wanted = [.. partitions.Select((p, i) => new FetchPartition(new(topic.Id, p), i < known.Count ? known[i].From : 0, 1))];
        FetchRequest fetch = new(wanted, 1, 1, LiveWaitMax) { Budget = memory, Isolation = IsolationLevel.ReadCommitted, ReadsAsFollower = true };
        using FetchResult result = await reader.ReadAsync(fetch, ct);
        return [.. result.Partitions.Select((found, i) => Extend(wanted[i].Offset, found))];
    }

    private static OffsetRange Extend(long from, PartitionFetch found)
    {
        if (found.Error == BrokerErrorCode.OffsetOutOfRange && found.LogStartOffset > from)
        {
            return new OffsetRange(found.LogStartOffset, found.LogStartOffset);
        }
        ChunkReader.ThrowIfFailed(found);
        return new OffsetRange(from, Math.Max(from, found.LastStableOffset));
    }

    private async Task<OffsetRange> FindAsync(TopicPartition partition, OffsetPatience patience)
    {
        long end = await AskAsync(OffsetQuery.LatestStable, -1);
        if (end == 0 || (request.Order == SearchOrder.Live && !request.HasOffset && !request.HasSinceMs))
        {
            return new OffsetRange(end, end);
        }
        long from = request.HasSinceMs ? await FindTimeAsync(request.SinceMs) : await AskAsync(OffsetQuery.Earliest, -1);
        long to = request.HasUntilMs ? await FindTimeAsync(request.UntilMs) : end;
        if (request.HasOffset)
        {
            long offset = Math.Min(request.Offset, end);
            (from, to) = request.Order == SearchOrder.Unspecified ? (from, Math.Min(to, offset + 1)) : (Math.Max(from, offset), to);
        }
        return new OffsetRange(Math.Min(from, to), to);

        async Task<long> AskAsync(OffsetQuery query, long ms) => (await log.FindOffsetAsFollowerAsync(partition, query, ms, patience, ct)).Offset;

        async Task<long> FindTimeAsync(long ms) => await AskAsync(OffsetQuery.ByTimestamp, ms) is >= 0 and var found ? Math.Min(found, end) : end;
    }
}
