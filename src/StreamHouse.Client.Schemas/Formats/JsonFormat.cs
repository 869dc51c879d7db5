using System.Buffers;
using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace StreamHouse.Client.Schemas.Formats;

/// <summary>JSON, with System.Text.Json.</summary>
internal sealed class JsonFormat(JsonSerializerOptions options, Func<Type, SchemaDefinition?>? schemaOf) : PayloadFormat
{
    private readonly JsonRecordSerializer _json = new(options);
    private readonly ConcurrentDictionary<Type, OwnSchema> _schemas = new();

    // The schema describes what is written, so it leaves out that numbers can be read from strings.
    private readonly JsonSerializerOptions _exported = new(options)
    {
        NumberHandling = options.NumberHandling & ~JsonNumberHandling.AllowReadingFromString,
        TypeInfoResolver = options.TypeInfoResolver ?? new DefaultJsonTypeInfoResolver(),
    };

    public override SchemaType Type => SchemaType.Json;

    public override void CheckReadable<T>() => _json.CheckedReader<T>();

    public override (OwnSchema Schema, ReadOnlyMemory<byte> Payload) Write<T>(T value)
    {
        ArrayBufferWriter<byte> payload = new();
        _json.Serialize(value, payload);
        Type type = typeof(T) == typeof(object) ? value!.GetType() : typeof(T);
        return (_schemas.GetOrAdd(type, static (key, self) => self.Describe(key), this), payload.WrittenMemory);
    }

    public override Task<WriterSchema> ParseAsync(SchemaDefinition schema, SchemaAdmin registry) =>
        Task.FromResult<WriterSchema>(new Registered(_json));

    // A property that is added to an open object is incompatible, because older records may have it with any type.
    private static JsonNode Close(JsonSchemaExporterContext context, JsonNode schema)
    {
        if (schema is JsonObject rules && rules.ContainsKey("properties") && !context.TypeInfo.Properties.Any(property => property.IsExtensionData))
        {
            rules["additionalProperties"] = false;
        }
        return schema;
    }

    private OwnSchema Describe(Type type)
    {
        SchemaDefinition definition = schemaOf?.Invoke(type) ?? Export(type);
        return definition.Type != Type ? throw new InvalidOperationException($"The given schema of {type.Name} is {definition.Type}, not Json.")
            : new OwnSchema((JsonNode.Parse(definition.Text) as JsonObject)?["title"]?.ToString(), definition);
    }

    private SchemaDefinition Export(Type type)
    {
        JsonNode schema = _exported.GetJsonSchemaAsNode(type, new() { TreatNullObliviousAsNonNullable = true, TransformSchemaNode = Close });
        (schema as JsonObject)?.Insert(0, "title", type.Name);
        return new SchemaDefinition(Type, schema.ToJsonString());
    }

    private sealed class Registered(JsonRecordSerializer json) : WriterSchema
    {
        public override T Read<T>(ReadOnlyMemory<byte> payload) => json.Deserialize<T>(payload.Span);

        public override PayloadConverter? ConverterFrom(OwnSchema own) => null;
    }
}
