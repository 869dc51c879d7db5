using StreamHouse.Client.Schemas.Formats;
using StreamHouse.Records;

namespace StreamHouse.Client.Schemas;

/// <summary>Frames the payloads of one format with the ids of one registry. Thread-safe.</summary>
internal sealed class BoundSerializer : IAsyncRecordSerializer
{
    private readonly SchemaAdmin _registry;
    private readonly PayloadFormat _format;
    private readonly RegistrySerializerOptions _options;
    private readonly BoundedCache<(string Topic, bool IsKey, OwnSchema Schema), Target> _targets;
    private readonly BoundedCache<SchemaFraming, WriterSchema> _writers;

    public BoundSerializer(SchemaAdmin registry, PayloadFormat format, RegistrySerializerOptions options)
    {
        (_registry, _format, _options) = (registry, format, options);
        _targets = new(
            options.CachedSchemasMax, options.Selection == SchemaSelection.Latest ? options.LatestLifetime : null,
            key => FindTargetAsync(SubjectOf(key.Topic, key.IsKey, key.Schema), key.Schema));
        _writers = new(options.CachedSchemasMax, lifetime: null, FindWriterAsync);
    }

    public void CheckReadable<T>() => _format.CheckReadable<T>();

    public async ValueTask<byte[]> SerializeAsync<T>(T value, RecordPart part, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(value);
        ArgumentException.ThrowIfNullOrEmpty(part.Topic);
        (OwnSchema schema, ReadOnlyMemory<byte> payload) = _format.Write(value);
        Target target = await _targets.GetAsync((part.Topic, part.IsKey, schema), ct);
        payload = target.Convert?.Invoke(payload) ?? payload;
        byte[] framed = new byte[SchemaFraming.BytesWithId + payload.Length];
        SchemaFraming.Write(framed, target.Id);
        payload.CopyTo(framed.AsMemory(SchemaFraming.BytesWithId));
        return framed;
    }

    public async ValueTask<T> DeserializeAsync<T>(ReadOnlyMemory<byte> bytes, RecordPart part, CancellationToken ct = default)
    {
        ReadOnlyMemory<byte> header = HeaderOf(part);
        if (SchemaFraming.TryRead(header.Span, out SchemaFraming framing))
        {
            // The header also has Protobuf's message indexes.
            bytes = header.Length > framing.Bytes ? (byte[])[.. header.Span[framing.Bytes..], .. bytes.Span] : bytes;
        }
        else
        {
            bytes = SchemaFraming.TryRead(bytes.Span, out framing) ? bytes[framing.Bytes..]
                : throw new InvalidDataException("It names no schema: it does not begin with byte 0 and an id.");
        }
        return (await _writers.GetAsync(framing, ct)).Read<T>(bytes);
    }

    private static ReadOnlyMemory<byte> HeaderOf(RecordPart part)
    {
        for (int at = (part.Headers?.Count ?? 0) - 1; at >= 0; at--)
        {
            if (part.Headers![at] is RecordHeader header && header.Key == SchemaFraming.HeaderOf(part.IsKey))
            {
                return header.Value ?? default;
            }
        }
        return default;
    }

    private string SubjectOf(string topic, bool isKey, OwnSchema schema) => _options.SubjectNameStrategy switch
    {
        SubjectNameStrategy.Topic => $"{topic}-{(isKey ? "key" : "value")}",
        _ when schema.Name is null => throw new InvalidOperationException("The subject name strategy needs a name. Give the schema a title."),
        SubjectNameStrategy.Record => schema.Name,
        _ => $"{topic}-{schema.Name}",
    };

    private async Task<Target> FindTargetAsync(string subject, OwnSchema schema)
    {
        if (_options.Selection != SchemaSelection.Latest)
        {
            return new Target((await FindVersionAsync(subject, schema, [])).Id, Convert: null);
        }
        SchemaVersionInfo latest = await _registry.GetVersionAsync(subject, serialized: true);
        return new Target(latest.Id, (await ParseAsync(latest)).ConverterFrom(schema));
    }

    // Imports come first. The compiler has made sure that they form no circle.
    private async Task<SchemaVersionInfo> FindVersionAsync(string subject, OwnSchema schema, Dictionary<string, int> imported)
    {
        List<SchemaReferenceInfo> references = [.. schema.Definition.References];
        foreach (OwnSchema import in schema.Imports)
        {
            if (!imported.TryGetValue(import.Name!, out int version))
            {
                imported[import.Name!] = version = (await FindVersionAsync(import.Name!, import, imported)).Version;
            }
            references.Add(new SchemaReferenceInfo(import.Name!, import.Name!, version));
        }
        SchemaDefinition definition = schema.Definition with { References = references };
        return _options.Selection == SchemaSelection.LookUp ? await _registry.LookupAsync(subject, definition, _options.Normalize)
            : (await _registry.RegisterAsync(subject, definition, _options.Normalize)).Schema;
    }

    private async Task<WriterSchema> FindWriterAsync(SchemaFraming framing)
    {
        try
        {
            return await ParseAsync(await (framing.Id != 0
                ? _registry.GetAsync(framing.Id, serialized: true) : _registry.GetAsync(framing.Fingerprint, serialized: true)));
        }
        catch (StreamHouseException e) when (e.Code is StreamHouseErrorCode.SchemaNotFound or StreamHouseErrorCode.InvalidSchema)
        {
            // The registry has answered, so the record is at fault. Otherwise one bad record would hold up its partition for ever.
            throw new InvalidDataException($"It names schema {framing}. {e.Message}", e);
        }
    }

    private Task<WriterSchema> ParseAsync(SchemaInfo schema) => schema.Definition.Type == _format.Type
        ? _format.ParseAsync(schema.Definition, _registry)
        : throw new InvalidDataException($"Schema {schema.Id} is {schema.Definition.Type}, but the serializer is for {_format.Type}.");

    private sealed record Target(int Id, PayloadConverter? Convert);
}
