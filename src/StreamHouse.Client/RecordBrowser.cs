using System.Runtime.CompilerServices;
using StreamHouse.Client.Async;
using StreamHouse.Records;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client;

/// <summary>
/// Shows committed records to people. The server decodes, masks and searches them. Programs that process records use a <see cref="Consumer"/>.
/// Calls retry like those of <see cref="Admin"/>.
/// </summary>
public sealed class RecordBrowser
{
    private const int PositionsMax = 1000;

    private readonly RetryingCaller _caller;

    internal RecordBrowser(RetryingCaller caller) => _caller = caller;

    /// <summary>
    /// Browses, searches or follows a topic. A page comes several times a second, even without matches, and at least every five seconds of a live
    /// tail. The server works only while the caller asks for pages. If it goes away, another one continues.
    /// </summary>
    public async IAsyncEnumerable<RecordPage> SearchAsync(RecordQuery query, [EnumeratorCancellation] CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(query);
        SearchRecordsRequest request = Write(query);
        do
        {
            SearchRecordsResponse page = await _caller.CallAsync(RecordService.Search, request, isRepeatable: true, ct).OffContext();
            request.Cursor = page.Cursor;
            yield return new RecordPage(
                [.. page.Records.Select(record => new BrowsedRecord(record))], page.Cursor.Length > 0 ? page.Cursor : null, page.Scanned,
                page.Remaining, page.PartitionsLeft, page.PartlySearched);
        }
        while (request.Cursor.Length > 0);
    }

    /// <summary>Returns the records at some positions, in the same order. Positions without a committed record are left out.</summary>
    /// <param name="topic">The topic's name.</param>
    /// <param name="positions">The positions.</param>
    /// <param name="decoding">How values are turned into JSON.</param>
    /// <param name="bytesMax">The key, the value and the headers are each cut at this size: 1 byte to 1 MiB.</param>
    /// <param name="ct">Cancels the call.</param>
    public async IAsyncEnumerable<BrowsedRecord> LookupAsync(
        string topic, IEnumerable<RecordPosition> positions, ValueDecoding decoding = ValueDecoding.Automatic, int bytesMax = 1 << 20,
        [EnumeratorCancellation] CancellationToken ct = default)
    {
        RecordAddress[] wanted = [.. positions.Distinct().Select(Write)];
        for (int at = 0; at < wanted.Length;)
        {
            LookupRecordsRequest request = new()
            {
                Topic = topic, Positions = { wanted.Skip(at).Take(PositionsMax) }, Decoding = (ShownDecoding)decoding, BytesMax = bytesMax,
            };
            LookupRecordsResponse found = await _caller.CallAsync(RecordService.Lookup, request, isRepeatable: true, ct).OffContext();
            at += found.Answered;
            foreach (ShownRecord record in found.Records)
            {
                yield return new BrowsedRecord(record);
            }
        }
    }

    /// <summary>
    /// Copies records into a topic with their stored key, value, headers and time, the oldest first. It is not atomic, and it never repeats a copy
    /// by itself. If the source has masks, the target needs the same masks and schema.
    /// </summary>
    /// <exception cref="StreamHouseException">The first request failed. Later failures are in the result.</exception>
    public async Task<ReplayResult> ReplayAsync(string topic, IEnumerable<RecordPosition> positions, string target, CancellationToken ct = default)
    {
        List<RecordAddress> left = [.. (await OrderAsync(topic, [.. positions.Distinct()], ct).OffContext()).Select(Write)];
        ReplayResult result = new(0, [], null);
        while (left.Count > 0)
        {
            ReplayRecordsRequest request = new() { Topic = topic, Target = target, Positions = { left.Take(PositionsMax) } };
            ReplayRecordsResponse done;
            try
            {
                done = await _caller.CallAsync(RecordService.Replay, request, isRepeatable: false, ct).OffContext();
                left = [.. done.Remaining, .. left.Skip(PositionsMax)];
            }
            catch (StreamHouseException e) when (result.Replayed > 0)
            {
                (done, left) = (new ReplayRecordsResponse { Failed = { left }, Problem = e.Message }, []);
            }
            result = new ReplayResult(
                result.Replayed + done.Replayed, [.. result.Failed, .. done.Failed.Select(p => new RecordPosition(p.Partition, p.Offset))],
                result.Problem ?? (done.Problem.Length > 0 ? done.Problem : null));
        }
        return result;
    }

    /// <summary>Returns the schema and the masks of a topic.</summary>
    public async Task<RecordRules> GetRulesAsync(string topic, CancellationToken ct = default)
    {
        RecordRulesResponse rules =
            await _caller.CallAsync(RecordService.GetRules, new GetRecordRulesRequest { Topic = topic }, isRepeatable: true, ct).OffContext();
        return new RecordRules(
            rules.Schema is { } schema ? new RecordSchema(Enum.Parse<SchemaType>(schema.Type, ignoreCase: true), schema.Text, schema.Message) : null,
            new RecordMasks { Paths = rules.Masks.Paths, Headers = rules.Masks.Headers, Patterns = rules.Masks.Patterns, Key = rules.Masks.Key });
    }

    /// <summary>Sets the schema of a topic's values. Null removes it. All servers follow within two seconds.</summary>
    public Task SetSchemaAsync(string topic, RecordSchema? schema, CancellationToken ct = default)
    {
        ValueSchema? written = schema is null ? null
            : new ValueSchema { Type = schema.Type.ToString().ToLowerInvariant(), Text = schema.Text, Message = schema.Message };
        return _caller.CallAsync(RecordService.SetSchema, new SetRecordSchemaRequest { Topic = topic, Schema = written }, isRepeatable: true, ct);
    }

    /// <summary>Replaces the masks of a topic. All servers follow within two seconds.</summary>
    public Task SetMasksAsync(string topic, RecordMasks masks, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(masks);
        MaskRules written = new() { Paths = { masks.Paths }, Headers = { masks.Headers }, Patterns = { masks.Patterns }, Key = masks.Key };
        return _caller.CallAsync(RecordService.SetMasks, new SetRecordMasksRequest { Topic = topic, Masks = written }, isRepeatable: true, ct);
    }

    // The server orders the records of one request. Only several requests need their times here.
    private async Task<IEnumerable<RecordPosition>> OrderAsync(string topic, RecordPosition[] positions, CancellationToken ct)
    {
        const int KeyBytesMax = 256;
        Dictionary<RecordPosition, TimedRecord> timed = positions.ToDictionary(p => p, p => new TimedRecord(p.Partition, p.Offset, 0, null));
        RecordPosition[] asked = positions.Length > PositionsMax ? positions : [];
        await foreach (BrowsedRecord record in LookupAsync(topic, asked, ValueDecoding.None, KeyBytesMax, ct).OffContext())
        {
            int? key = record.Key is { } bytes ? TimeOrder.HashOf(bytes.Span) : null;
            timed[record.Position] = timed[record.Position] with { TimestampMs = record.TimestampMs, Key = key };
        }
        return TimeOrder.Of(timed.Values).Select(p => new RecordPosition(p.Partition, p.Offset));
    }

    private static RecordAddress Write(RecordPosition position) => new() { Partition = position.Partition, Offset = position.Offset };

    private static SearchRecordsRequest Write(RecordQuery query)
    {
        SearchRecordsRequest request = new()
        {
            Topic = query.Topic, Partitions = { query.Partitions }, Order = (SearchOrder)query.Order, Decoding = (ShownDecoding)query.Decoding,
            Limit = query.Limit, BytesMax = query.BytesMax, Cursor = query.Cursor ?? "",
            Conditions = new SearchConditions
            {
                Key = query.Key ?? "", Header = query.Header ?? "", Text = query.Text ?? "", JsonPath = query.JsonPath ?? "",
                Regex = query.Regex ?? "",
                ExactKey = query.ExactKey, IgnoreCase = query.IgnoreCase,
            },
        };
        if (query.Offset is { } offset)
        {
            request.Offset = offset;
        }
        if (query.Since is { } since)
        {
            request.SinceMs = since.ToUnixTimeMilliseconds();
        }
        if (query.Until is { } until)
        {
            request.UntilMs = until.ToUnixTimeMilliseconds();
        }
        return request;
    }
}
