using System.Text;
using System.Text.Json;

namespace StreamHouse.Cli.Shell;

/// <summary>Turns JSON into the values of a template.</summary>
internal static class TemplateValues
{
    /// <summary>Reads the value that begins at the reader's token.</summary>
    public static object? Read(ref Utf8JsonReader reader) => reader.TokenType switch
    {
        JsonTokenType.StartObject => ReadFields(ref reader),
        JsonTokenType.StartArray => ReadItems(ref reader),
        JsonTokenType.Number => reader.TryGetDecimal(out decimal number) ? number : Encoding.UTF8.GetString(reader.ValueSpan),
        JsonTokenType.String => reader.GetString(),
        JsonTokenType.True or JsonTokenType.False => reader.GetBoolean(),
        _ => null,
    };

    /// <summary>Whether a document has such a field at any depth.</summary>
    public static bool HasField(ReadOnlySpan<byte> json, ReadOnlySpan<char> name)
    {
        for (Utf8JsonReader reader = new(json); reader.Read();)
        {
            if (reader.TokenType == JsonTokenType.PropertyName && reader.ValueTextEquals(name))
            {
                return true;
            }
        }
        return false;
    }

    private static Dictionary<string, object?> ReadFields(ref Utf8JsonReader reader)
    {
        Dictionary<string, object?> fields = [];
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            string name = reader.GetString()!;
            reader.Read();
            fields.TryAdd(name, Read(ref reader));
        }
        return fields;
    }

    private static object?[] ReadItems(ref Utf8JsonReader reader)
    {
        List<object?> items = [];
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            items.Add(Read(ref reader));
        }
        return [.. items];
    }
}
