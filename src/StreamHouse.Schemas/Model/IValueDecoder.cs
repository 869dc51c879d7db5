using System.Text.Json;

namespace StreamHouse.Schemas.Model;

/// <summary>
/// Turns values into JSON. Thread-safe. The libraries' own deserializers allocate whatever a length field asks for, so the decoders read the fields
/// themselves (ADR 0025).
/// </summary>
internal interface IValueDecoder
{
    /// <summary>
    /// Writes a value as JSON. A decoder recurses only into an object or array that it has opened, so the writer's depth limits the stack.
    /// </summary>
    /// <param name="value">The value.</param>
    /// <param name="isFramed">Whether the value was behind Confluent's magic byte and schema id.</param>
    /// <param name="json">The output.</param>
    void Decode(ArraySegment<byte> value, bool isFramed, Utf8JsonWriter json);
}
