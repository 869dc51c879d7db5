using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Google.Protobuf.Collections;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Browsing.Decoding;
using StreamHouse.Services.Browsing.Matching;
using StreamHouse.Services.Browsing.Scanning;
using StreamHouse.Services.Browsing.Showing;
using StreamHouse.Services.Budgets;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Web;
using static StreamHouse.Services.Browsing.BrowsingServices;
using Record = StreamHouse.Records.Record;

namespace StreamHouse.Services.Browsing;

/// <summary>Browses, searches and follows records, one page for each call. It keeps no state of a search (ADR 0025).</summary>
internal sealed class RecordSearch(
    IBroker broker, BrowsingTurns turns, ResponseMemory memory, TimeProvider clock, IHostApplicationLifetime lifetime,
    IRegisteredSchemas? schemas = null)
{
    public const int FieldBytesMax = 1 << 20, LimitMax = 500;

    private const int FieldBytesDefault = 16 * 1024, LimitDefault = 50;
    private const int PageBytesMax = 2 << 20;
    private const int RegexesKeptMax = 8;

    // Building an expression takes longer than a page of the live tail.
    private readonly ConcurrentDictionary<string, Regex> _regexes = new();

    public Task<SearchRecordsResponse> SearchAsync(Caller caller, SearchRecordsRequest request, CancellationToken ct) =>
        RunAsync(ending => ReadPageAsync(caller, request, ending), ct);

    public Task<LookupRecordsResponse> LookupAsync(Caller caller, LookupRecordsRequest request, CancellationToken ct) => RunAsync(
        async ending =>
        {
            TopicDescription topic = await broker.RequireBrowsedAsync(request.Topic);
            topic.CheckPositions(request.Positions);
            int bytesMax = InRange("bytesMax", request.BytesMax, FieldBytesDefault, FieldBytesMax);
            await (schemas?.RefreshAsync(ending) ?? default);
            using BrowsingTurns.Turn turn = await turns.TakeAsync(isSearch: false, ending);
            using ChunkReader reader = new(broker, caller, topic, memory, clock, ending);
            LookupRecordsResponse found = await ShowAsync(reader, LensesOf(caller, topic, request.Decoding), request.Positions, bytesMax);
            caller.Charge(QuotaKind.FetchedBytes, found.CalculateSize());
            return found;
        },
        ct);

    private static int InRange(string name, int value, int fallback, int max) =>
        value == 0 ? fallback : value > 0 && value <= max ? value : throw Invalid($"'{name}' is {value}. It must be from 1 to {max}.");

    // Call it after all waits, because the rights and the masks may have changed meanwhile.
    private RecordLenses LensesOf(Caller caller, TopicDescription topic, ShownDecoding decoding)
    {
        caller.DemandStill(RightTo.SearchRecords, topic.Name);
        return new RecordLenses(caller.Access.Rules.Current, topic.Name, decoding, schemas);
    }

    private static void Check(TopicDescription topic, SearchRecordsRequest request)
    {
        topic.CheckPartitions(request.Partitions);
        if (request.Partitions.Count > SearchCursor.PartitionsMax
            || (request is { Order: SearchOrder.Live, Partitions.Count: 0 } && topic.Partitions > SearchCursor.PartitionsMax))
        {
            throw Invalid($"A live tail or a list of partitions covers at most {SearchCursor.PartitionsMax} partitions. Name fewer partitions.");
        }
        if (!Enum.IsDefined(request.Order) || !Enum.IsDefined(request.Decoding))
        {
            throw Invalid("The order and the decoding must be known ones.");
        }
        if (request.Offset < 0 || request.SinceMs < 0 || request.UntilMs < 0)
        {
            throw Invalid("Offsets and times must not be negative.");
        }
        if (request.HasUntilMs && (request.Order == SearchOrder.Live || request.UntilMs <= request.SinceMs))
        {
            throw Invalid("The end of the time range must be after its beginning. A live tail has no end.");
        }
    }

    // Shows the first positions, as many as fit into a page. Their size is only known after decoding, and they are read partition by partition.
    private static async Task<LookupRecordsResponse> ShowAsync(
        ChunkReader reader, RecordLenses lenses, RepeatedField<RecordAddress> wanted, int bytesMax)
    {
        for (int count = wanted.Count; ;)
        {
            Dictionary<(int, long), ShownRecord> shown = [];
            long bytes = 0;
            foreach (IGrouping<int, long> part in wanted.Take(count).GroupBy(p => p.Partition, p => p.Offset).TakeWhile(_ => bytes <= PageBytesMax))
            {
                await reader.ReadAtAsync(part.Key, part, (in Record record) =>
                {
                    ShownRecord one = lenses.For(record).Show(part.Key, record, bytesMax);
                    shown[(part.Key, record.Offset)] = one;
                    bytes += one.CalculateSize();
                    return bytes <= PageBytesMax;
                });
            }
            if (bytes <= PageBytesMax || count == 1)
            {
                IEnumerable<ShownRecord?> records = wanted.Take(count).Distinct().Select(p => shown.GetValueOrDefault((p.Partition, p.Offset)));
                return new LookupRecordsResponse { Records = { records.OfType<ShownRecord>() }, Answered = count };
            }
            count = Math.Clamp(shown.Count - 1, 1, count / 2);
        }
    }

    private async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> work, CancellationToken ct)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct, lifetime.ApplicationStopping);
        try
        {
            return await RefusingMistakesAsync(() => work(ending.Token));
        }
        catch (OperationCanceledException e) when (lifetime.ApplicationStopping.IsCancellationRequested)
        {
            throw new BrokerException(BrokerErrorCode.ShuttingDown, "The server is shutting down. Continue through another one.", e);
        }
    }

    private async Task<SearchRecordsResponse> ReadPageAsync(Caller caller, SearchRecordsRequest request, CancellationToken ct)
    {
        TopicDescription topic = await broker.RequireBrowsedAsync(request.Topic);
        Check(topic, request);
        int limit = InRange("limit", request.Limit, LimitDefault, LimitMax);
        int bytesMax = InRange("bytesMax", request.BytesMax, FieldBytesDefault, FieldBytesMax);
        bool isLive = request.Order == SearchOrder.Live, isSearch = request.Conditions?.CalculateSize() > 0;

        var cursor = SearchCursor.Parse(request.Cursor, topic.Id);
        IEnumerable<int> all = request.Partitions.Count > 0 ? request.Partitions.Distinct().Order() : Enumerable.Range(0, topic.Partitions);
        int[] partitions = [.. all.Skip(cursor.Skipped).Take(isLive || cursor.Ranges.Count == 0 ? SearchCursor.PartitionsMax : cursor.Ranges.Count)];
        if (partitions.Length < Math.Max(1, cursor.Ranges.Count))
        {
            throw Invalid("The cursor belongs to a search in other partitions.");
        }
        SearchRanges finder = new(broker.Partitions, topic, request, ct);
        IReadOnlyList<OffsetRange> ranges = isLive && cursor.Ranges.Count > 0
            ? await finder.AwaitNewAsync(new CheckedFetch(broker, caller), partitions, cursor.Ranges, memory) : cursor.Ranges;

        await (schemas?.RefreshAsync(ct) ?? default);
        using BrowsingTurns.Turn turn = await turns.TakeAsync(isSearch, ct);
        RecordLenses lenses = LensesOf(caller, topic, request.Decoding);
        RecordFilter filter = new(request, lenses, Compile);
        using ChunkReader reader = new(broker, caller, topic, memory, clock, ct);
        ranges = ranges.Count > 0 ? ranges : await finder.FindAsync(partitions, reader, mayPutOff: !broker.Cluster.HasOlderServers);
        IReadOnlyList<OffsetRange> later = finder.Later.Exists(range => range.Count > 0) ? finder.Later : cursor.Later;
        IReadOnlyList<OffsetRange> ends = later.Count > 0 ? later : ranges;
        CursorHistory? history =
            await CursorHistory.FollowAsync(broker, cursor, [.. partitions.Select(p => new TopicPartition(topic.Id, p))], ends, ct);
        PartitionScan[] scans =
            [.. partitions.Zip(ranges, (p, r) => new PartitionScan(p, r, request.Order == SearchOrder.Unspecified, filter, limit))];
        List<(PartitionScan Scan, long Offset)> matches = await PageScan.FindAsync(scans, reader, limit, clock);
        LookupRecordsResponse shown = await ShowAsync(
            reader, lenses, [.. matches.Select(m => new RecordAddress { Partition = m.Scan.Partition, Offset = m.Offset })], bytesMax);

        // Matches that did not fit into the page are found again by the next one.
        ILookup<PartitionScan, long> unsent = matches.Skip(shown.Answered).ToLookup(m => m.Scan, m => m.Offset);
        OffsetRange[] left = [.. scans.Select(scan => unsent.Contains(scan) ? scan.LeftFrom(unsent[scan].First()) : scan.Left)];
        SearchRecordsResponse page = new()
        {
            Records = { shown.Records }, Remaining = left.Concat(later).Sum(r => r.Count), PartlySearched = filter.PartlySearched,
            PartitionsLeft = all.Count() - cursor.Skipped - partitions.Length,
        };
        page.Scanned = ranges.Concat(later).Sum(r => r.Count) - page.Remaining;
        SearchCursor? next = isLive || left.Any(r => r.Count > 0) ? new(cursor.Skipped, left) { History = history, Later = later }
            : later.Count > 0 ? new(cursor.Skipped, later) { History = history }
            : page.PartitionsLeft > 0 ? new(cursor.Skipped + partitions.Length, [])
            : null;
        page.Cursor = next?.Format(topic.Id) ?? "";
        caller.Charge(QuotaKind.FetchedBytes, page.CalculateSize());
        return page;
    }

    private Regex Compile(string pattern)
    {
        if (_regexes.Count >= RegexesKeptMax && !_regexes.ContainsKey(pattern))
        {
            _regexes.Clear();
        }
        return _regexes.GetOrAdd(pattern, LinearRegex.Create);
    }
}
