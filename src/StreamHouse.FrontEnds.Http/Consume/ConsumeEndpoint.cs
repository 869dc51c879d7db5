using System.Buffers;
using System.Globalization;
using System.Net.Mime;
using System.Text.Json;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Records;
using StreamHouse.Records.Json;
using StreamHouse.Services.Budgets;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Reading;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Web;

namespace StreamHouse.FrontEnds.Http.Consume;

/// <summary><c>GET /v1/topics/{topic}/partitions/{partition}/records</c>.</summary>
internal sealed class ConsumeEndpoint(
    IBroker broker, HttpApiOptions options, ResponseMemory memory, UnfinishedBatches unfinished, FrontEndMetrics metrics, TimeProvider clock,
    IHostApplicationLifetime lifetime)
{
    private const int LimitDefault = 100;
    private const int BytesDefault = 1024 * 1024;

    // Limits the work of one request in a long run of aborted transactions.
    private const int ReadsMax = 8;

    private readonly BareOffsets _bareOffsets = new();

    public static void Map(RouteGroupBuilder api) =>
        api.MapGet("/topics/{topic}/partitions/{partition}/records", HandleAsync).Needs(RightTo.Fetch)
            .WithMetadata(new Metered(QuotaKind.FetchedBytes))
            .WithSummary("Reads records from an offset, a time, or the start or end of the log. 'wait' is the longest wait for new ones.")
            .Produces<FetchAnswer>(StatusCodes.Status200OK, MediaTypeNames.Application.Json, MediaTypeNames.Application.Octet)
            .Produces(StatusCodes.Status204NoContent);

    private static async Task HandleAsync(
        string topic, int partition, long? offset, string? timestamp, string? from, int? limit, int? maxBytes, string? wait, string? encoding,
        string? keyEncoding, string? consistency, Guid? topicId, string? history, HttpContext context, ConsumeEndpoint endpoint)
    {
        StartPosition start = StartPosition.Parse(offset, timestamp, from, OffsetQuery.Earliest)
            with { Consistency = Arguments.Consistency(nameof(consistency), consistency) };
        ReadHistory read = offset is not null || string.IsNullOrEmpty(history)
            ? ReadHistory.Parse(history)
            : throw Arguments.Invalid("'history' needs the 'offset' that it belongs to.");
        FieldEncodings encodings = Arguments.Encodings(encoding, keyEncoding);
        HttpApiOptions options = endpoint.Options;
        int limitWanted = Arguments.InRange(nameof(limit), limit, LimitDefault, 1, options.FetchRecordsMax);
        int bytesWanted = Arguments.InRange(nameof(maxBytes), maxBytes, BytesDefault, 1, options.FetchBytesMax);
        TimeSpan waitMax = Arguments.Duration(nameof(wait), wait, options.FetchWaitMax);
        await endpoint.ConsumeAsync(context, topic, topicId, partition, start, read, limitWanted, bytesWanted, waitMax, encodings);
    }

    private HttpApiOptions Options => options;

    private async Task ConsumeAsync(
        HttpContext context, string topic, Guid? topicId, int partitionNumber, StartPosition start, ReadHistory history, int limit, int bytesMax,
        TimeSpan wait, FieldEncodings encodings)
    {
        long arrivedAt = clock.GetTimestamp();
        BrokerErrorCode code = BrokerErrorCode.Internal;
        try
        {
            TopicPartition partition = broker.RequirePartition(topic, partitionNumber, topicId);
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, lifetime.ApplicationStopping);
            long offset = await start.FindAsync(broker, partition, ending.Token);
            Caller caller = context.Caller();
            BareOffsets.Reader? bare = topicId is null && history == ReadHistory.None
                ? new(caller.Login.User, context.Connection.RemoteIpAddress, topic, partitionNumber)
                : null;
            if (bare is not null && start.Offset > 0)
            {
                history = await RequireHistoryAsync(bare, partition, offset, context.RequestAborted);
            }
            bool raw = WantsRaw(context.Request);
            for (int reads = 1; ; reads++)
            {
                using var answer = new PooledWriter();
                TimeSpan left = reads == 1 ? wait : TimeSpan.FromTicks(Math.Max(0, (wait - clock.GetElapsedTime(arrivedAt)).Ticks));
                using FetchResult result = await FetchAsync(caller, partition, offset, bytesMax, left, start.Consistency, ending.Token);
                PartitionFetch fetch = result.Partitions[0];
                if (await history.FindDivergenceAsync(broker.Partitions, fetch, offset, context.RequestAborted) is { } common)
                {
                    throw bare is null ? ReadHistory.Stale(topic, offset, common) : _bareOffsets.Refuse(bare, offset, partition.Topic, common);
                }
                if (fetch.Error != BrokerErrorCode.None)
                {
                    string message = fetch.Message ?? $"Partition {partitionNumber} of '{topic}' cannot be read.";
                    throw new BrokerException(fetch.Error, message) { Partition = partition };
                }
                if (ReadHistory.EpochOf(fetch, offset) is >= 0 and var epoch && (epoch > history.Epoch || history.Mark is null))
                {
                    string? mark = await broker.Partitions.Marks.MarkAsync([(partition, epoch)], history.Mark, context.RequestAborted);
                    history = new ReadHistory(Math.Max(history.Epoch, epoch), mark);
                }
                string level = Arguments.NameOf(ReadLevels.Reached(broker, partition.Topic, start.Consistency, left));
                using UnpackedRoom room = new(memory);
                (long next, int count) = raw
                    ? WriteRaw(answer, context.Response, fetch, offset, history, level, room)
                    : WriteJson(answer, topic, fetch, offset, history, limit, encodings, level, room);
                bool isFound = count > 0;
                if (bare is not null && reads == 1 && count > 1 && next < fetch.LastStableOffset && _bareOffsets.IsDisputed(bare, next, partition.Topic))
                {
                    // This reader would be refused there. A shorter page lets its next one pass over that offset.
                    limit = count - 1;
                    continue;
                }
                if (!isFound && room.IsCut)
                {
                    result.Dispose();
                    if (reads == ReadsMax || !await room.WaitAsync(ending.Token))
                    {
                        throw ResponseMemory.Refusal();
                    }
                }
                if (!isFound && (next > offset || room.IsCut) && reads < ReadsMax)
                {
                    // The batches were markers or aborted, or the first record must wait for memory. The client waits for one, so read on.
                    offset = next;
                    continue;
                }

                // The broker's buffers are released before the response is sent, so that a slow client does not hold them.
                using IDisposable copies = memory.Hold(answer.BytesWhileSent, context);
                room.Dispose();
                result.Dispose();
                caller.Charge(QuotaKind.FetchedBytes, answer.Length);
                if (bare is not null)
                {
                    _bareOffsets.Move(bare, start.Offset, next, partition.Topic, history);
                }
                code = BrokerErrorCode.None;
                await SendAsync(context, answer, raw, isFound);
                return;
            }
        }
        catch (BrokerException e)
        {
            code = e.Code;
            throw;
        }
        finally
        {
            metrics.FetchAnswered(FrontEnd.Http, code, clock.GetElapsedTime(arrivedAt));
        }
    }

    /// <summary>Returns the history that a bare offset was handed out for. Refuses it if it may be one of another log.</summary>
    private async Task<ReadHistory> RequireHistoryAsync(BareOffsets.Reader reader, TopicPartition partition, long offset, CancellationToken ct)
    {
        if (_bareOffsets.Find(reader, offset) is { } origin)
        {
            return origin.Topic == partition.Topic ? origin.History : throw _bareOffsets.Refuse(reader, offset, partition.Topic, common: 0);
        }
        return await MayBeOfEarlierLogAsync(partition, offset, ct) ? throw BareOffsets.Doubtful(reader.Topic, partition.Topic, offset) : ReadHistory.None;
    }

    // The log start skips nothing.
    private async Task<bool> MayBeOfEarlierLogAsync(TopicPartition partition, long offset, CancellationToken ct) =>
        await broker.Partitions.HasEarlierLogAsync(partition.Topic, ct)
        && offset > (await broker.Partitions.ReadAsync([partition], ct))[0].LogStartOffset;

    private async Task<FetchResult> FetchAsync(
        Caller caller, TopicPartition partition, long offset, int bytesMax, TimeSpan wait, ReadConsistency consistency, CancellationToken ct)
    {
        bytesMax = caller.FitFetch(bytesMax);
        FetchRequest request = new([new FetchPartition(partition, offset, bytesMax)], 1, bytesMax, wait)
        {
            Consistency = consistency,
            Budget = memory,
            Isolation = IsolationLevel.ReadCommitted,
        };
        try
        {
            return await memory.ReadAsync(new CheckedFetch(broker, caller), request, ct);
        }
        catch (OperationCanceledException e) when (lifetime.ApplicationStopping.IsCancellationRequested)
        {
            throw new BrokerException(BrokerErrorCode.ShuttingDown, "The server is shutting down. Continue reading when it is back.", e);
        }
    }

    private (long Next, int Count) WriteRaw(
        PooledWriter answer, HttpResponse response, PartitionFetch fetch, long offset, ReadHistory history, string level, UnpackedRoom room)
    {
        using RecordBatchReader reader = ServerReaders.OfLogs(broker.Server.Limits.DecompressedBatchBytesMax);
        RawSink sink = new(response, answer);
        long next = FetchedRecords.ReadInto(fetch, offset, reader, sink, room, unfinished);
        response.Headers["Streamhouse-Next-Offset"] = next.ToString(CultureInfo.InvariantCulture);
        response.Headers["Streamhouse-Topic-Id"] = fetch.Partition.Topic.Value.ToString();
        response.Headers["Streamhouse-History"] = history.ToString();
        response.Headers["Streamhouse-Consistency"] = level;
        return (next, sink.Found ? 1 : 0);
    }

    private (long Next, int Count) WriteJson(
        PooledWriter answer, string topic, PartitionFetch fetch, long offset, ReadHistory history, int limit, FieldEncodings encodings, string level,
        UnpackedRoom room)
    {
        using var json = new Utf8JsonWriter(answer, RecordJson.Options);
        using RecordBatchReader reader = ServerReaders.OfLogs(broker.Server.Limits.DecompressedBatchBytesMax);
        json.WriteStartObject();
        json.WriteString("topic"u8, topic);
        json.WriteString("topicId"u8, fetch.Partition.Topic.Value);
        json.WriteNumber("partition"u8, fetch.Partition.Partition);
        json.WriteStartArray("records"u8);
        JsonSink sink = new(json, limit, options.FetchBytesMax, encodings);
        long next = FetchedRecords.ReadInto(fetch, offset, reader, sink, room, unfinished);
        json.WriteEndArray();
        json.WriteNumber("nextOffset"u8, next);
        json.WriteString("history"u8, history.ToString());
        json.WriteNumber("highWatermark"u8, fetch.HighWatermark);
        json.WriteNumber("lastStableOffset"u8, fetch.LastStableOffset);
        json.WriteNumber("logStartOffset"u8, fetch.LogStartOffset);
        json.WriteString("consistency"u8, level);
        json.WriteEndObject();
        return (next, sink.Count);
    }

    private static async Task SendAsync(HttpContext context, PooledWriter answer, bool raw, bool rawFound)
    {
        if (raw && !rawFound)
        {
            context.Response.StatusCode = StatusCodes.Status204NoContent;
            return;
        }
        context.Response.ContentType = raw ? MediaTypeNames.Application.Octet : "application/json; charset=utf-8";
        context.Response.ContentLength = answer.Length;
        await context.Response.Body.WriteAsync(answer.Written, context.RequestAborted);
    }

    private static bool WantsRaw(HttpRequest request) =>
        request.Headers.Accept.Any(a => a?.Contains(MediaTypeNames.Application.Octet, StringComparison.OrdinalIgnoreCase) == true);

    private sealed class JsonSink(Utf8JsonWriter json, int limit, int bytesMax, FieldEncodings encodings) : IRecordSink
    {
        public int Count { get; private set; }

        public bool Take(in Record record)
        {
            RecordJson.Write(json, record, encodings);

            // Compressed batches can be a thousand times smaller than their records.
            return ++Count < limit && json.BytesCommitted + json.BytesPending < bytesMax;
        }
    }

    /// <summary>Writes one record: its value into the body, the rest into response headers.</summary>
    private sealed class RawSink(HttpResponse response, PooledWriter body) : IRecordSink
    {
        public bool Found { get; private set; }

        public bool Take(in Record record)
        {
            Found = true;
            body.Write(record.Value.Span);
            response.Headers["Streamhouse-Offset"] = record.Offset.ToString(CultureInfo.InvariantCulture);
            response.Headers["Streamhouse-Timestamp"] = record.Timestamp.ToString(CultureInfo.InvariantCulture);
            if (!record.IsKeyNull)
            {
                response.Headers["Streamhouse-Key-Base64"] = Convert.ToBase64String(record.Key.Span);
            }
            if (record.IsValueNull)
            {
                response.Headers["Streamhouse-Value-Null"] = "true";
            }
            return false;
        }
    }
}
