using System.Buffers;
using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Schemas.Model;

namespace StreamHouse.Registry.Rest;

/// <summary>Writes the responses of the registry's routes.</summary>
internal static class RestResponse
{
    public const string ContentType = "application/vnd.schemaregistry.v1+json";

    private const int FlushBytes = 64 * 1024;

    private static readonly JsonWriterOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Writes a response with a known length, which saves small ones a second packet.</summary>
    public static Task WriteAsync(HttpContext context, Action<Utf8JsonWriter> write)
    {
        ArrayBufferWriter<byte> bytes = new(1024);
        using (Utf8JsonWriter json = new(bytes, Options))
        {
            write(json);
        }
        return WriteAsync(context, bytes.WrittenMemory);
    }

    public static Task WriteAsync(HttpContext context, ReadOnlyMemory<byte> body)
    {
        Begin(context).ContentLength = body.Length;
        return context.Response.Body.WriteAsync(body, context.RequestAborted).AsTask();
    }

    /// <summary>Writes a list while it is read, so that a long one takes no memory.</summary>
    public static async Task WriteListAsync<T>(HttpContext context, IEnumerable<T> items, Action<Utf8JsonWriter, T> write)
    {
        await using Utf8JsonWriter json = new(Begin(context).Body, Options);
        json.WriteStartArray();
        foreach (T item in items)
        {
            write(json, item);
            if (json.BytesPending > FlushBytes)
            {
                await json.FlushAsync(context.RequestAborted);
            }
        }
        json.WriteEndArray();
    }

    /// <summary>Writes a schema, with its version if it has one.</summary>
    public static void WriteSchema(
        Utf8JsonWriter json, StoredSchema schema, string text, bool withAllFields, SubjectVersion? of = null, long? lastId = null)
    {
        json.WriteStartObject();
        if (of is { } version)
        {
            json.WriteString("subject", version.Subject);
            json.WriteNumber("version", version.Number);
            json.WriteNumber("id", schema.Id);
            if (withAllFields)
            {
                json.WriteNumber("ts", version.RegisteredAtMs);
                json.WriteBoolean("deleted", version.IsDeleted);
            }
        }
        if (withAllFields)
        {
            json.WriteString("guid", schema.Guid);
        }
        if (schema.Format != SchemaFormat.Avro)
        {
            json.WriteString("schemaType", schema.Format.Name());
        }
        WriteReferences(json, schema.References);
        WriteRaw(json, "metadata", schema.Metadata);
        WriteRaw(json, "ruleSet", schema.RuleSet);
        WriteRaw(json, "maxId", lastId?.ToString(CultureInfo.InvariantCulture));
        json.WriteString("schema", text);
        json.WriteEndObject();
    }

    // Schemas are users' text, so a browser must not guess that a response is a page.
    private static HttpResponse Begin(HttpContext context)
    {
        bool wantsPlain = context.Request.Headers.Accept is ["application/json"];
        context.Response.ContentType = wantsPlain ? "application/json" : ContentType;
        context.Response.Headers.XContentTypeOptions = "nosniff";
        return context.Response;
    }

    private static void WriteRaw(Utf8JsonWriter json, string name, string? value)
    {
        if (value is not null)
        {
            json.WritePropertyName(name);
            json.WriteRawValue(value, skipInputValidation: true);
        }
    }

    private static void WriteReferences(Utf8JsonWriter json, IReadOnlyList<SchemaLink> references)
    {
        if (references.Count == 0)
        {
            return;
        }
        json.WriteStartArray("references");
        foreach (SchemaLink link in references)
        {
            json.WriteStartObject();
            json.WriteString("name", link.Name);
            json.WriteString("subject", link.Subject);
            json.WriteNumber("version", link.Version);
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }
}
