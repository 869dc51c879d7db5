using StreamHouse.Records;
using StreamHouse.Rpc.V1;
using StreamHouse.Schemas.Model;

namespace StreamHouse.Services.Browsing.Decoding;

/// <summary>Decodes the keys or the values of one request by the schemas that they name. Not thread-safe.</summary>
/// <param name="schemas">The registry.</param>
/// <param name="subject">The subject whose schemas count, or null for all.</param>
internal sealed class RegisteredDecoder(IRegisteredSchemas schemas, string? subject)
{
    // The records may alternate between more large schemas than the registry keeps parsed.
    private const int KeptMax = 16;

    private readonly ValueTranslator _translator = new();
    private readonly Dictionary<SchemaKey, (int, ParsedSchema)?> _kept = [];
    private (int Id, ParsedSchema Schema)? _found;

    /// <summary>The id of the last payload's schema.</summary>
    public int Id => _found?.Id ?? 0;

    public ShownFormat Format => _found?.Schema.Format switch
    {
        SchemaFormat.Avro => ShownFormat.Avro,
        SchemaFormat.Protobuf => ShownFormat.Protobuf,
        _ => ShownFormat.Json,
    };

    /// <summary>The last payload. It is valid until the next call.</summary>
    public ReadOnlySpan<byte> Json => _translator.Json;

    /// <summary>Returns false if the payload names no registered schema. Otherwise there is either a problem, or <see cref="Json"/>.</summary>
    public bool TryDecode(in SchemaFraming framing, out string? problem)
    {
        problem = null;
        if (framing.IsFramed && !_kept.TryGetValue(framing.Key, out _found))
        {
            _found = schemas.Find(framing.Key, subject);
            if (_kept.Count < KeptMax)
            {
                _kept.Add(framing.Key, _found);
            }
        }
        if (!framing.IsFramed || _found is not var (id, schema))
        {
            return false;
        }
        problem = framing.Open(schema, out ReadOnlySpan<byte> payload) is { } type
            ? _translator.Translate(type, payload) : "The schema lacks the message that it names.";
        problem = problem is null ? null : $"It cannot be read with schema {id}. {problem}";
        return true;
    }
}
