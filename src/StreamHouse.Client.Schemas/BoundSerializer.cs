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
    private readonly BoundedCache<SchemaKey, WriterSchema> _writers;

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
        byte[] framed = new byte[SchemaKey.IdBytes + payload.Length];
        SchemaKey.WriteId(framed, target.Id);
        payload.CopyTo(framed.AsMemory(SchemaKey.IdBytes));
        return framed;
    }

    public async ValueTask<T> DeserializeAsync<T>(ReadOnlyMemory<byte> bytes, RecordPart part, CancellationToken ct = default)
    {
        ReadOnlyMemory<byte> header = HeaderOf(part);
        int keyBytes = SchemaKey.Read(header.Span, out SchemaKey key);
        if (key.IsPossible)
        {
            // The header also has Protobuf's message indexes.
            bytes = header.Length > keyBytes ? (byte[])[.. header.Span[keyBytes..], .. bytes.Span] : bytes;
        }
        else
        {
            keyBytes = SchemaKey.Read(bytes.Span, out key);
            bytes = key.IsPossible ? bytes[keyBytes..]
                : throw new InvalidDataException("It names no schema: it does not begin with byte 0 and an id.");
        }
        return (await _writers.GetAsync(key, ct)).Read<T>(bytes);
    }

    private static ReadOnlyMemory<byte> HeaderOf(RecordPart part)
    {
        for (int at = (part.Headers?.Count ?? 0) - 1; at >= 0; at--)
        {
            if (part.Headers![at] is RecordHeader header && header.Key == SchemaKey.HeaderOf(part.IsKey))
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

    private async Task<WriterSchema> FindWriterAsync(SchemaKey key)
    {
        try
        {
            return await ParseAsync(await (key.Id != 0
                ? _registry.GetAsync(key.Id, serialized: true) : _registry.GetAsync(key.Guid, serialized: true)));
        }
        catch (StreamHouseException e) when (e.Code is StreamHouseErrorCode.SchemaNotFound or StreamHouseErrorCode.InvalidSchema)
        {
            // The registry has answered, so the record is at fault. Otherwise one bad record would hold up its partition for ever.
            throw new InvalidDataException($"It names schema {(key.Id != 0 ? $"{key.Id}" : $"{key.Guid}")}. {e.Message}", e);
        }
    }

    private Task<WriterSchema> ParseAsync(SchemaInfo schema) => schema.Definition.Type == _format.Type
        ? _format.ParseAsync(schema.Definition, _registry)
        : throw new InvalidDataException($"Schema {schema.Id} is {schema.Definition.Type}, but the serializer is for {_format.Type}.");

    private sealed record Target(int Id, PayloadConverter? Convert);
}
