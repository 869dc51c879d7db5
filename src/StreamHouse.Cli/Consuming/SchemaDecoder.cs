using System.Text.Json;
using StreamHouse.Client;
using StreamHouse.Records;

namespace StreamHouse.Cli.Consuming;

/// <summary>The key and the value of a record as JSON. A part without a registered schema is empty.</summary>
internal readonly record struct DecodedRecord(PayloadDecoding Key, PayloadDecoding Value);

/// <summary>Asks the server to decode records that name a registered schema, many at a time. If it cannot, they stay as they are.</summary>
internal sealed class SchemaDecoder(SchemaAdmin registry, TextWriter error)
{
    private const int PayloadsMax = 4000, BytesMax = 4 << 20;

    // Templates and 'produce --input json' must be able to read the line that contains the document.
    private static readonly JsonReaderOptions Readable = new() { MaxDepth = 60 };

    private readonly Dictionary<long, DecodedRecord> _decoded = [];
    private Call? _ahead;
    private bool _isOff, _hasWarnedOfCall, _hasWarnedOfRecord;

    /// <summary>Forgets the records of the last batch.</summary>
    public void Reset()
    {
        _decoded.Clear();
        _ahead = null;
    }

    /// <summary>Returns false if the record needs <see cref="DecodeAsync"/> first.</summary>
    public bool TryGet(in Record record, out DecodedRecord decoded)
    {
        decoded = default;
        return _isOff || !(MayBeFramed(record, isKey: true, out _) || MayBeFramed(record, isKey: false, out _))
            || _decoded.TryGetValue(record.Offset, out decoded);
    }

    /// <summary>Decodes the records of a batch from an offset on, as far as the memory allows. The next ones are decoded meanwhile.</summary>
    public async Task DecodeAsync(ConsumedBatch batch, long from, long recordsMax, CancellationToken ct)
    {
        Call call = _ahead is { Places: [var first, ..] } && first.Offset == from ? _ahead : Begin(batch, from, recordsMax, ct);
        Reset();
        _ahead = call.Rest is (var next, > 0 and var left) ? Begin(batch, next, left, ct) : null;
        call.Places.ForEach(place => _decoded[place.Offset] = default);
        foreach ((PayloadDecoding found, (long offset, bool isKey)) in (await AwaitAsync(call.Answer)).Zip(call.Places))
        {
            PayloadDecoding part = Checked(found);
            _decoded[offset] = isKey ? _decoded[offset] with { Key = part } : _decoded[offset] with { Value = part };
            if (part.Problem is not null && !_hasWarnedOfRecord)
            {
                _hasWarnedOfRecord = true;
                error.WriteLine(
                    $"streamctl: warning: the {(isKey ? "key" : "value")} of {batch.Partition}@{offset} does not fit schema {part.SchemaId}. "
                    + $"Such records are shown as they are stored. {part.Problem}");
            }
        }
    }

    private static bool MayBeFramed(in Record record, bool isKey, out OptionalBytes header)
    {
        header = default;
        OptionalBytes part = isKey ? record.Key : record.Value;
        foreach (RecordHeaderView candidate in record.Headers)
        {
            header = SchemaKey.IsHeader(candidate.Key, isKey) ? candidate.Value : header;
        }
        return !part.IsNull && (NamesSchema(header.Span) || NamesSchema(part.Span));

        static bool NamesSchema(ReadOnlySpan<byte> bytes) => SchemaKey.Read(bytes, out SchemaKey key) > 0 && key.IsPossible;
    }

    private Call Begin(ConsumedBatch batch, long from, long recordsMax, CancellationToken ct)
    {
        (List<StoredPayload> payloads, List<(long, bool)> places, long bytes) = ([], [], 0);
        foreach (ref readonly Record record in batch)
        {
            if (record.Offset < from)
            {
                continue;
            }
            foreach (bool isKey in (ReadOnlySpan<bool>)[true, false])
            {
                if (MayBeFramed(record, isKey, out OptionalBytes header))
                {
                    byte[] stored = (isKey ? record.Key : record.Value).Span.ToArray();
                    payloads.Add(header.IsNull ? new(stored) : new(stored, header.ToArray()));
                    places.Add((record.Offset, isKey));
                    bytes += stored.Length;
                }
            }
            if (--recordsMax == 0 || payloads.Count >= PayloadsMax || bytes >= BytesMax)
            {
                return new Call(registry.DecodeAsync(payloads, ct), places, (record.Offset + 1, recordsMax));
            }
        }
        return new Call(registry.DecodeAsync(payloads, ct), places, Rest: null);
    }

    // The payload of a JSON schema is the producer's own text. It may have line breaks, which JSON has only between its tokens.
    private static PayloadDecoding Checked(PayloadDecoding found)
    {
        if (found.Json.IsEmpty)
        {
            return found;
        }
        try
        {
            Utf8JsonReader reader = new(found.Json.Span, Readable);
            reader.Read();
            reader.Skip();
        }
        catch (JsonException)
        {
            return found with { Json = default, Problem = $"It is nested more than {Readable.MaxDepth} levels deep." };
        }
        if (!found.Json.Span.ContainsAny("\r\n"u8))
        {
            return found;
        }
        byte[] line = found.Json.ToArray();
        line.AsSpan().Replace((byte)'\n', (byte)' ');
        line.AsSpan().Replace((byte)'\r', (byte)' ');
        return found with { Json = line };
    }

    private async Task<IReadOnlyList<PayloadDecoding>> AwaitAsync(Task<IReadOnlyList<PayloadDecoding>> answer)
    {
        try
        {
            return await answer;
        }
        catch (StreamHouseException e)
        {
            // A server can be built without a registry, and that needs no warning.
            _isOff = !e.IsRetriable && e.Code != StreamHouseErrorCode.BatchTooLarge;
            if (e.Code != StreamHouseErrorCode.Protocol && !_hasWarnedOfCall)
            {
                _hasWarnedOfCall = true;
                error.WriteLine($"streamctl: warning: records are shown as they are stored, because the server does not decode them. {e.Message}");
            }
            return [];
        }
    }

    /// <param name="Rest">Where the batch goes on, and how many records are still wanted. Null at its end.</param>
    private sealed record Call(
        Task<IReadOnlyList<PayloadDecoding>> Answer, List<(long Offset, bool IsKey)> Places, (long From, long RecordsMax)? Rest);
}
