using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Security;
using FetchRequest = StreamHouse.Contracts.Partitions.FetchRequest;
using Record = StreamHouse.Records.Record;

namespace StreamHouse.Services.Browsing.Scanning;

/// <summary>Finds the offsets that a search must read.</summary>
internal sealed class SearchRanges(IPartitions log, TopicDescription topic, SearchRecordsRequest request, CancellationToken ct)
{
    /// <summary>The first pass reads so many offsets beyond the first record at its end time, because timestamps can be out of order.</summary>
    private const long LateOffsetsMax = 100_000;

    // Shorter than the timeouts of clients and proxies.
    private static readonly TimeSpan LiveWaitMax = TimeSpan.FromSeconds(5);

    // Lookups that run together share their reads of the metadata. But each search by time may load a part of an object.
    private int LookupsMax => request.HasSinceMs || request.HasUntilMs ? 8 : SearchCursor.PartitionsMax;

    /// <summary>The offsets that <see cref="FindAsync(int[], ChunkReader, bool)"/> has put off. See <see cref="SearchCursor.Later"/>.</summary>
    public List<OffsetRange> Later { get; } = [];

    /// <summary>Finds the ranges of a new search.</summary>
    public async Task<OffsetRange[]> FindAsync(int[] partitions, ChunkReader reader, bool mayPutOff)
    {
        OffsetPatience patience = new();
        List<OffsetRange> ranges = [];
        foreach (int[] some in partitions.Chunk(LookupsMax))
        {
            (OffsetRange, long)[] found = await Task.WhenAll(some.Select(partition => FindAsync(new TopicPartition(topic.Id, partition), patience)));
            foreach ((int partition, (OffsetRange range, long cut)) in some.Zip(found))
            {
                bool mayCut = mayPutOff && cut < range.To && await HasEndedAsync(reader, partition, range with { From = cut });
                long border = mayCut ? Math.Max(range.From, cut) : range.To;
                ranges.Add(range with { To = border });
                Later.Add(range with { From = border });
            }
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

    // One record from a wrong clock can reach the end time long before the others do.
    private async Task<bool> HasEndedAsync(ChunkReader reader, int partition, OffsetRange rest)
    {
        bool hasEnded = false;
        await reader.ReadAsync(partition, rest.From, rest, bytesMax: 1, Visit);
        return hasEnded;

        bool Visit(in Record record)
        {
            hasEnded = record.Timestamp >= request.UntilMs;
            return false;
        }
    }

    // Returns the range without regard to the end time, and the offset at which that time probably lets it end.
    private async Task<(OffsetRange Range, long Cut)> FindAsync(TopicPartition partition, OffsetPatience patience)
    {
        long end = await AskAsync(OffsetQuery.LatestStable, -1);
        if (end == 0 || (request.Order == SearchOrder.Live && !request.HasOffset && !request.HasSinceMs))
        {
            return (new OffsetRange(end, end), end);
        }
        long from = request.HasSinceMs ? await FindTimeAsync(request.SinceMs) : await AskAsync(OffsetQuery.Earliest, -1);
        long cut = request is { HasUntilMs: true, Order: SearchOrder.Unspecified } ? await FindTimeAsync(request.UntilMs) + LateOffsetsMax : end;
        long to = end;
        if (request.HasOffset)
        {
            long offset = Math.Min(request.Offset, end);
            (from, to) = request.Order == SearchOrder.Unspecified ? (from, Math.Min(to, offset + 1)) : (Math.Max(from, offset), to);
        }
        return (new OffsetRange(Math.Min(from, to), to), cut);

        async Task<long> AskAsync(OffsetQuery query, long ms) => (await log.FindOffsetAsFollowerAsync(partition, query, ms, patience, ct)).Offset;

        async Task<long> FindTimeAsync(long ms) => await AskAsync(OffsetQuery.ByTimestamp, ms) is >= 0 and var found ? Math.Min(found, end) : end;
    }
}
