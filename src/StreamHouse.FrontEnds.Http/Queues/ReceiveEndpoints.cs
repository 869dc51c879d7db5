using System.Text.Json;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Queues;
using StreamHouse.FrontEnds.Http.Consume;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Records;
using StreamHouse.Records.Json;
using StreamHouse.Services.Budgets;
using StreamHouse.Services.Queues;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Web;

namespace StreamHouse.FrontEnds.Http.Queues;

/// <summary>The routes of a queue's workers.</summary>
internal static class ReceiveEndpoints
{
    private const int EchoedCharsMax = 100;

    public static void Map(RouteGroupBuilder queue)
    {
        queue.MapPost("/receive", ReceiveAsync).WithMetadata(new Metered(QuotaKind.FetchedBytes))
            .WithSummary("Takes up to 'max' records, and locks them for 'lock'. 'wait' is the longest wait for the first.")
            .Accepts<QueueReceive>(isOptional: true, "application/json").Produces<QueueRecords>();
        MapSettling("/ack", AcknowledgeType.Accept, "Finishes records. A repetition succeeds.");
        MapSettling("/release", AcknowledgeType.Release, "Returns records to the queue, after the backoff or 'delay'.");
        MapSettling("/reject", AcknowledgeType.Reject, "Makes records dead.");
        MapSettling("/renew", AcknowledgeType.Renew, "Starts the locks of records anew.");

        void MapSettling(string path, AcknowledgeType type, string summary) => queue
            .MapPost(path, (string topic, string group, HttpContext context, IBroker broker) => SettleAsync(topic, group, type, context, broker))
            .WithSummary(summary).Accepts<QueueReceipts>("application/json").Produces<ReceiptOutcomes>();
    }

    private static async Task ReceiveAsync(
        string topic, string group, int? max, string? wait, string? @lock, string? encoding, string? keyEncoding, HttpContext context,
        IBroker broker, HttpApiOptions options, ResponseMemory memory, IHostApplicationLifetime lifetime)
    {
        QueueReceive body = await JsonBody.ReadOptionalAsync<QueueReceive>(context);
        FieldEncodings encodings = Arguments.Encodings(encoding, keyEncoding);
        ReceiveTerms terms = new(
            Arguments.InRange(nameof(max), max ?? body.Max, 1, 1, Math.Min(options.FetchRecordsMax, ReceiptBatch.CountMax)),
            Arguments.Duration(nameof(wait), wait ?? body.Wait, options.FetchWaitMax), LockOf(@lock ?? body.Lock));
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, lifetime.ApplicationStopping);
        using PooledWriter answer = new();
        await using Utf8JsonWriter json = new(answer, RecordJson.Options);
        json.WriteStartObject();
        json.WriteStartArray("records"u8);
        using UnpackedRoom room = new(memory);
        QueueReceiver receiver = new(broker, context.Caller(), group, broker.RequireTopic(topic));
        await receiver.ReceiveAsync(terms, [], memory, room, Write, ending.Token);
        json.WriteEndArray();
        json.WriteEndObject();
        await json.FlushAsync(CancellationToken.None);
        using IDisposable copies = memory.Hold(answer.BytesWhileSent, context);
        room.Dispose();
        (context.Response.ContentType, context.Response.ContentLength) = ("application/json; charset=utf-8", answer.Length);
        await context.Response.Body.WriteAsync(answer.Written, context.RequestAborted);

        long Write(in Record record, TakenRecords from, string receipt, int deliveries)
        {
            json.WriteStartObject();
            json.WriteString("receipt"u8, receipt);
            json.WriteNumber("deliveries"u8, deliveries);
            json.WriteNumber("lockMs"u8, (long)from.Lock.TotalMilliseconds);
            RecordJson.WriteFields(json, record, encodings, from.Partition.Partition);
            json.WriteEndObject();
            return json.BytesCommitted + json.BytesPending;
        }
    }

    private static async Task<IResult> SettleAsync(string topic, string group, AcknowledgeType type, HttpContext context, IBroker broker)
    {
        QueueReceipts body = await JsonBody.ReadAsync<QueueReceipts>(context);
        TimeSpan? time = (type, body.Delay, body.Lock) switch
        {
            (_, null, null) => null,
            (AcknowledgeType.Release, { } delay, null) => WithUnit("delay", delay, TimeSpan.FromDays(366)),
            (AcknowledgeType.Renew, null, { } duration) => LockOf(duration),
            _ => throw Arguments.Invalid("Only a release takes 'delay', and only a renewal takes 'lock'."),
        };
        var requests = new ReceiptRequest[Arguments.InRange("receipts.length", body.Receipts.Count, 0, 0, ReceiptBatch.CountMax)];
        for (int i = 0; i < requests.Length; i++)
        {
            requests[i] = new(body.Receipts[i] ?? throw Arguments.Invalid("'receipts' must not contain null."), type, time);
        }
        ReceiptFailure?[] results =
            await new QueueReceiver(broker, context.Caller(), group, broker.RequireTopic(topic)).SettleAsync(requests, context.RequestAborted);
        return ApiJson.Answer(new ReceiptOutcomes([.. body.Receipts.Zip(results, OutcomeOf)]));
    }

    private static ReceiptOutcome OutcomeOf(string receipt, ReceiptFailure? failure) => failure is null ? new(receipt, Ok: true)
        : new(AuditEvent.Shorten(receipt, EchoedCharsMax), Ok: false, new($"{failure.Code}", failure.Message, failure.Code.IsRetriable()));

    private static TimeSpan? LockOf(string? text) => text is null ? null : WithUnit("lock", text, QueueRules.LockMax);

    // Other queues count seconds. As milliseconds, such a number would use up a record's deliveries at once.
    private static TimeSpan WithUnit(string name, string text, TimeSpan max)
    {
        TimeSpan time = Arguments.Duration(name, text, max);
        bool isClear = time == TimeSpan.Zero || text.Any(c => char.IsLetter(c) || c == ':');
        return isClear ? time : throw Arguments.Invalid($"'{name}' needs a unit, as in 30s.");
    }
}
