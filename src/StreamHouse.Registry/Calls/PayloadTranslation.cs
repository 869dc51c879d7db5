using Google.Protobuf;
using StreamHouse.Contracts;
using StreamHouse.Records;
using StreamHouse.Registry.Access;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Registry.Parsing;
using StreamHouse.Schemas.Model;
using StreamHouse.Services.Browsing.Decoding;
using StreamHouse.Services.Security.Audit;
using V1 = StreamHouse.Rpc.V1;

namespace StreamHouse.Registry.Calls;

/// <summary>Converts payloads to and from JSON for one request, so that streamctl and the console need no parser of their own.</summary>
internal sealed class PayloadTranslation(
    RegistryReads reads, SchemaParser parser, IRegisteredSchemas schemas, TimeProvider clock, CancellationToken ct)
{
    private const int PayloadsMax = 1000;
    private const int ResponseBytesMax = 2 << 20;

    private static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(1);

    public async Task<V1.EncodePayloadsResponse> EncodeAsync(V1.EncodePayloadsRequest request)
    {
        CheckCount(request.Json.Count);
        (Catalog catalog, StoredSchema schema) = await reads.GetAsync(new SchemaKey(request.SchemaId, default));
        return await parser.InTurnAsync(
            () =>
            {
                PayloadType type = parser.Of(catalog, schema).Find(request.Message) ?? throw new BrokerException(
                    BrokerErrorCode.InvalidRequest, $"Schema {schema.Id} has no message '{AuditEvent.Shorten(request.Message, 200)}'.");
                return new V1.EncodePayloadsResponse
                {
                    Payloads = { Bounded(request.Json.Select(json => Encode(schema.Id, type, json))) },
                    Example = request.WithExample ? ExampleDraft.Write(type, clock.GetUtcNow()) : "",
                };
            },
            ct);
    }

    public async Task<V1.DecodePayloadsResponse> DecodeAsync(V1.DecodePayloadsRequest request)
    {
        CheckCount(request.Payloads.Count);
        Catalog catalog = await reads.ReadAsync();
        RegisteredDecoder decoder = new(schemas, subject: null);
        Dictionary<SchemaKey, bool> readable = [];
        return await parser.InTurnAsync(() => new V1.DecodePayloadsResponse { Payloads = { Bounded(request.Payloads.Select(Decode)) } }, ct);

        V1.DecodedPayload Decode(V1.FramedPayload payload)
        {
            SchemaFraming framing = new(payload.Stored.Span, payload.Header.Span);
            if (!readable.TryGetValue(framing.Key, out bool mayRead))
            {
                mayRead = readable[framing.Key] = catalog.FindAll(framing.Key).Any(schema => reads.MayRead(catalog, schema));
            }
            return !mayRead || !decoder.TryDecode(framing, out string? problem) ? new()
                : new() { SchemaId = decoder.Id, Problem = problem ?? "", Json = ByteString.CopyFrom(problem is null ? decoder.Json : []) };
        }
    }

    private static void CheckCount(int count)
    {
        if (count > PayloadsMax)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, $"A request may have {PayloadsMax} payloads.");
        }
    }

    private static V1.EncodedPayload Encode(int id, PayloadType type, ByteString json)
    {
        try
        {
            byte[] payload = type.Encode(json.Memory, out IReadOnlyList<PayloadFault> doubts);
            return new()
            {
                Framed = UnsafeByteOperations.UnsafeWrap(SchemaFraming.Write(id, type, payload)),
                Warning = AuditEvent.Shorten(string.Join(' ', doubts.Select(static doubt => $"{doubt.Field}: {doubt.Problem}")), 1000),
            };
        }
        catch (InvalidDataException e)
        {
            return new() { Problem = AuditEvent.Shorten(e.Message, 1000) };
        }
    }

    // Returns at least one, so that the client always makes progress.
    private IEnumerable<T> Bounded<T>(IEnumerable<T> payloads)
        where T : IMessage
    {
        (long began, long bytes) = (clock.GetTimestamp(), 0);
        foreach (T payload in payloads)
        {
            yield return payload;
            bytes += payload.CalculateSize();
            if (bytes > ResponseBytesMax || clock.GetElapsedTime(began) > TimeMax)
            {
                break;
            }
        }
    }
}
