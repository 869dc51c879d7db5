using System.Text.Json;
using System.Text.Json.Nodes;

namespace StreamHouse.Schemas.Model;

/// <summary>
/// Checks, decodes and encodes the payloads of a schema, or of one Protobuf message. A payload has no framing and no message indexes. The work is
/// bounded by the payload's size. Immutable and thread-safe.
/// </summary>
internal abstract class PayloadType
{
    /// <summary>
    /// The name that the record name strategies use: the full name of a record or message, or a JSON schema's title. Null without one.
    /// </summary>
    public abstract string? Name { get; }

    /// <summary>The bytes that select this type after a schema's id. Only Protobuf has any.</summary>
    public virtual ReadOnlyMemory<byte> Indexes => default;

    /// <summary>Returns the first fault of a payload, or null if all of it decodes. It does not throw.</summary>
    public abstract PayloadFault? Check(ReadOnlySpan<byte> payload);

    /// <summary>Returns why a consumer with the schema <paramref name="reader"/> fails at this payload, or null. It does not throw.</summary>
    /// <param name="payload">A payload of this type.</param>
    /// <param name="reader">A schema of the same format.</param>
    public abstract PayloadFault? CheckRead(ReadOnlySpan<byte> payload, ParsedSchema reader);

    /// <summary>Returns a value that <paramref name="reader"/> silently reads as another one, or null.</summary>
    /// <param name="payload">A payload that has passed <see cref="CheckRead"/>.</param>
    /// <param name="reader">A schema of the same format.</param>
    public virtual PayloadFault? FindChangedValue(ReadOnlySpan<byte> payload, ParsedSchema reader) => null;

    /// <summary>Makes up a document for <see cref="Encode(ReadOnlyMemory{byte})"/>.</summary>
    public abstract JsonNode? MakeExample(ExampleDraft draft);

    /// <summary>Writes a payload as JSON, by the rules of <see cref="IValueDecoder.Decode"/>.</summary>
    public abstract void Decode(ArraySegment<byte> payload, Utf8JsonWriter json);

    /// <summary>Turns JSON into a payload. It accepts what <see cref="Decode"/> writes, and the format's own JSON encoding.</summary>
    /// <exception cref="InvalidDataException">The JSON does not fit. The message names the field.</exception>
    public abstract byte[] Encode(ReadOnlyMemory<byte> json);

    /// <summary>Encodes JSON, and also returns the values that fit but were probably meant otherwise.</summary>
    /// <exception cref="InvalidDataException">The JSON does not fit. The message names the field.</exception>
    public virtual byte[] Encode(ReadOnlyMemory<byte> json, out IReadOnlyList<PayloadFault> doubts)
    {
        doubts = [];
        return Encode(json);
    }
}

/// <summary>Why a payload does not fit its schema.</summary>
/// <param name="Field">The path of the field, such as <c>$.items[2].price</c>. The whole payload is <c>$</c>.</param>
/// <param name="Problem">A sentence. It quotes no value of the payload, because the topic may have masks.</param>
internal sealed record PayloadFault(string Field, string Problem);
