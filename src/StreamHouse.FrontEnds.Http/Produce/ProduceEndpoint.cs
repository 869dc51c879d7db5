using System.Net.Mime;
using Microsoft.Net.Http.Headers;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Http.Answers;
using StreamHouse.FrontEnds.Http.Problems;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.PlainText;
using StreamHouse.Records;
using StreamHouse.Records.Json;
using StreamHouse.Records.Partitioning;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Web;
using StreamHouse.Services.Tracing;

namespace StreamHouse.FrontEnds.Http.Produce;

/// <summary><c>POST /v1/topics/{topic}/records</c>.</summary>
internal sealed class ProduceEndpoint(
    IBroker broker, RequestBodies bodies, RecordPlacement placement, HttpApiOptions options, FrontEndMetrics metrics, TimeProvider clock)
{
    private const string NdJson = "application/x-ndjson";
    private const string JsonLines = "application/jsonl";

    public static void Map(RouteGroupBuilder api) =>
        api.MapPost("/topics/{topic}/records", HandleAsync).Needs(RightTo.Produce).WithMetadata(new Metered(QuotaKind.ProducedBytes))
            .WithSummary("Appends records: a JSON document, one JSON record on each line, or the bytes of one value.")
            .Accepts<ProduceBody>(MediaTypeNames.Application.Json, NdJson, JsonLines, MediaTypeNames.Application.Octet)
            .Produces<ProduceAnswer>().Produces<ProduceAccepted>(StatusCodes.Status202Accepted);

    private static Task<IResult> HandleAsync(
        string topic, string? acks, string? encoding, string? keyEncoding, string? key, int? partition, string? timestamp,
        string? partitioner, bool? keepPartitions, HttpContext context, ProduceEndpoint endpoint) =>
        endpoint.ProduceAsync(context, topic, new Parameters(ParseAcks(acks), Arguments.Encodings(encoding, keyEncoding), key, partition, timestamp)
        {
            Hash = partitioner is null ? null
                : KeyPartitioner.FindHash(partitioner) ?? throw Arguments.Invalid($"'partitioner' is '{partitioner}'. It must be murmur2 or crc32."),
            KeepsPartitions = keepPartitions ?? false,
        });

    private async Task<IResult> ProduceAsync(HttpContext context, string topicName, Parameters parameters)
    {
        long arrivedAt = clock.GetTimestamp();
        BrokerErrorCode code = BrokerErrorCode.Internal;
        try
        {
            TopicDescription topic = broker.RequireTopic(topicName);
            using var batches = new OutgoingBatches(topic);
            Task<AppendResult>[] answers = await AppendAsync(context, topic, parameters, batches);

            // acks=0 spares the wait, but a refusal that is known already must not look like a success.
            if (parameters.Acks == Acks.None
                && !Array.Exists(answers, static a => a is { IsCompletedSuccessfully: true, Result.Error: not BrokerErrorCode.None }))
            {
                code = BrokerErrorCode.None;
                return ApiJson.Answer(new ProduceAccepted(topic.Name, batches.Count), StatusCodes.Status202Accepted);
            }
            var results = new AppendResult[answers.Length];
            for (int i = 0; i < answers.Length; i++)
            {
                results[i] = await answers[i].WaitAsync(context.RequestAborted);
            }
            Array.ForEach(results, static r => r.Timing?.Answered());
            code = Array.Find(results, r => r.Error != BrokerErrorCode.None).Error;
            return Answer(context, topic, batches, batches.Outcomes(broker, results), results);
        }
        catch (BrokerException e)
        {
            code = e.Code;
            throw;
        }
        catch (BadHttpRequestException)
        {
            code = BrokerErrorCode.InvalidRequest;
            throw;
        }
        finally
        {
            metrics.ProduceAnswered(FrontEnd.Http, code, clock.GetElapsedTime(arrivedAt));
        }
    }

    // Releases the body's memory once the batches are built, before waiting for their acknowledgement.
    private async Task<Task<AppendResult>[]> AppendAsync(HttpContext context, TopicDescription topic, Parameters parameters, OutgoingBatches batches)
    {
        Func<ReadOnlyMemory<byte>, List<IncomingRecord>> parse = ParserFor(context.Request, parameters);
        using (RequestBody body = await bodies.ReadAsync(context))
        {
            broker.Server.Zones.Received(topic.Id, ClientZone.Of(context.Request), body.Bytes.Length);
            context.Caller().Charge(QuotaKind.ProducedBytes, body.Bytes.Length);
            List<IncomingRecord> records = Arguments.Parsed("", () => parse(body.Bytes), " No record was written.");

            // The topic may have been split while the body arrived.
            topic = broker.Topics.Find(topic.Id) ?? topic;
            KeyHash hash = RecordPlacement.HashOf(topic, parameters.Hash);
            DateTimeOffset now = (broker.Clock ?? clock).GetUtcNow();
            int sticky = placement.NextSticky(broker, topic, now);
            long nowMs = now.ToUnixTimeMilliseconds();
            RecordHeader[] trace = RequestTraces.HeadersOfCaller();
            for (int i = 0; i < records.Count; i++)
            {
                IncomingRecord record = records[i] with { Partition = records[i].PartitionAmong(topic.Partitions, parameters.KeepsPartitions) };
                if (trace.Length > 0 && TraceHeaders.Read(record.Headers) is null)
                {
                    record = record with { Headers = [.. record.Headers, .. trace] };
                }
                batches.Add(record, RecordPlacement.Place(topic, record, i, sticky, hash), nowMs);
            }
        }
        CheckedProduce produce = new CheckedProduce(broker, context.Caller()).To(topic.Name, topic).ThrowIfRefused();
        return await batches.AppendAsync(new HeldAppends(produce, parameters.Acks, clock, context.RequestAborted));
    }

    private Func<ReadOnlyMemory<byte>, List<IncomingRecord>> ParserFor(HttpRequest request, Parameters parameters)
    {
        string? type = MediaTypeHeaderValue.TryParse(request.ContentType, out MediaTypeHeaderValue? parsed) ? parsed.MediaType.Value : null;
        if (type?.Equals(MediaTypeNames.Application.Octet, StringComparison.OrdinalIgnoreCase) == true)
        {
            return body => [RawRecord.Read(request, body, parameters.Key, parameters.Encodings, parameters.Partition, parameters.Timestamp)];
        }
        if (parameters.Key is not null || parameters.Partition is not null || parameters.Timestamp is not null)
        {
            throw Arguments.Invalid("In the query, 'key', 'partition' and 'timestamp' need application/octet-stream. For JSON, set them in the records.");
        }
        return type?.ToLowerInvariant() switch
        {
            MediaTypeNames.Application.Json => body => RecordsJson.ReadDocument(TextOf(body), parameters.Encodings, options.ProduceRecordsMax),
            NdJson or JsonLines => body => RecordsJson.ReadLines(TextOf(body), parameters.Encodings, options.ProduceRecordsMax),
            _ => throw new BadHttpRequestException(ProblemMiddleware.UnsupportedType, StatusCodes.Status415UnsupportedMediaType),
        };
    }

    // The parser checks each field, so that an error names it.
    private static ReadOnlyMemory<byte> TextOf(ReadOnlyMemory<byte> body) => TextInput.ToUtf8(body, isLenient: true);

    private static IResult Answer(
        HttpContext context, TopicDescription topic, OutgoingBatches batches, RecordOutcome[] outcomes, AppendResult[] results)
    {
        AppendResult refused = Array.Find(results, static r => r.Error != BrokerErrorCode.None);
        if (refused.Error == BrokerErrorCode.None)
        {
            return ApiJson.Answer(new ProduceAnswer(topic.Name, outcomes));
        }
        int failed = outcomes.Count(o => o.Code is not null);
        string line = batches.FindRefusedLine(results) is > 0 and var first
            ? $" The first cause is in line {first}. Records written: {outcomes.Length - failed}." : "";
        Problem problem = Problem.Of(
            context, refused.Error,
            $"{failed} of {outcomes.Length} records were not acknowledged: {refused.Message}{line}") with { Records = outcomes };
        return new ProblemResult(problem);
    }

    private static Acks ParseAcks(string? acks) => acks switch
    {
        null or "all" or "-1" => Acks.All,
        "1" or "leader" => Acks.Leader,
        "0" or "none" => Acks.None,
        _ => throw Arguments.Invalid($"'acks' is '{acks}'. It must be all, 1 or 0."),
    };

    private sealed record Parameters(Acks Acks, FieldEncodings Encodings, string? Key, int? Partition, string? Timestamp)
    {
        public KeyHash? Hash { get; init; }

        public bool KeepsPartitions { get; init; }
    }
}
