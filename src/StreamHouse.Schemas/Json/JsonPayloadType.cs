using System.Buffers;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Text.Json.Nodes;
using System.Text.Unicode;
using StreamHouse.Schemas.Model;

namespace StreamHouse.Schemas.Json;

/// <summary>The payloads of a JSON schema: one JSON value in UTF-8.</summary>
internal sealed partial class JsonPayloadType(SchemaNode root, string? title) : PayloadType
{
    /// <summary>Parsers disagree on which of two equal names counts, so a consumer could read a value that was not checked.</summary>
    private static readonly JsonDocumentOptions Options = new() { MaxDepth = JsonValues.DepthMax, AllowDuplicateProperties = false };

    public override string? Name => title;

    public override PayloadFault? Check(ReadOnlySpan<byte> payload) => Check(payload, root);

    public override PayloadFault? CheckRead(ReadOnlySpan<byte> payload, ParsedSchema reader) => Check(payload, ((JsonSchemaDocument)reader).Root);

    public override JsonNode? MakeExample(ExampleDraft draft) => new JsonExample(draft).Of(root, "text");

    public override void Decode(ArraySegment<byte> payload, Utf8JsonWriter json)
    {
        using JsonDocument document = TryParse(payload, out PayloadFault? fault) ?? throw new InvalidDataException(fault!.Problem);
        document.WriteTo(json);
    }

    public override byte[] Encode(ReadOnlyMemory<byte> json) =>
        json.Length > SchemaLimits.EncodedBytesMax ? throw new InvalidDataException($"The JSON has more than {SchemaLimits.EncodedBytesMax} bytes.")
        : Check(json.Span) is { } fault ? throw new InvalidDataException($"{fault.Field}: {fault.Problem}")
        : json.ToArray();

    /// <summary>
    /// A usual schema needs under one step a byte. Small payloads get more, because a choice among hundreds of alternatives is costly.
    /// </summary>
    private static WorkBudget BudgetFor(long bytes) => new(Math.Min(10_000 + (1_000 * bytes), 1_000_000 + (32 * bytes)));

    private static PayloadFault? Check(ReadOnlySpan<byte> payload, SchemaNode schema)
    {
        byte[] copy = ArrayPool<byte>.Shared.Rent(payload.Length);
        try
        {
            payload.CopyTo(copy);
            using JsonDocument? document = TryParse(copy.AsMemory(0, payload.Length), out PayloadFault? fault);
            return fault ?? new Evaluator(BudgetFor(payload.Length)).FindFault(schema, document!.RootElement);
        }
        catch (BudgetSpentException)
        {
            return new("$", "The schema needs too many steps to check a payload of this size. Simplify its alternatives or patterns.");
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(copy);
        }
    }

    private static JsonDocument? TryParse(ReadOnlyMemory<byte> payload, out PayloadFault? fault)
    {
        try
        {
            fault = IsUnicode(payload.Span) ? null : new("$", "The payload is not valid Unicode in UTF-8.");
            return fault is null ? JsonDocument.Parse(payload, Options) : null;
        }
        catch (JsonException e)
        {
            // A reason that quotes the payload could reveal a masked value.
            fault = new("$", $"The payload is not JSON. {Quoted().Replace(PlainText.JsonText.Describe(e), "'…'")}");
            return null;
        }
    }

    [GeneratedRegex("'.*'(?= is )|'.*'", RegexOptions.Singleline)]
    private static partial Regex Quoted();

    /// <summary>The parser accepts invalid UTF-8, and escapes of half a surrogate pair. Reading such a string would throw.</summary>
    private static bool IsUnicode(ReadOnlySpan<byte> payload)
    {
        if (payload.IndexOf(@"\ud"u8) >= 0 || payload.IndexOf(@"\uD"u8) >= 0)
        {
            try
            {
                for (Utf8JsonReader reader = new(payload); reader.Read();)
                {
                    _ = reader.ValueIsEscaped ? reader.GetString() : null;
                }
            }
            catch (InvalidOperationException)
            {
                return false;
            }
        }

        return Utf8.IsValid(payload);
    }
}
