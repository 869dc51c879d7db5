using System.Globalization;
using System.Text;
using System.Text.Json;

namespace StreamHouse.Schemas.Json;

/// <summary>Prints compact JSON. The registry stores hashes of this text, so it must not depend on the runtime's tables of characters.</summary>
internal static class CompactJson
{
    private const int ShownCharsMax = 100;

    public static string Print(JsonElement value, bool sortsKeys) => Append(new StringBuilder(), value, sortsKeys, isKey: false).ToString();

    /// <summary>Returns a text that equal values share.</summary>
    public static string KeyOf(JsonElement value) => Append(new StringBuilder(), value, sortsKeys: true, isKey: true).ToString();

    /// <summary>Like <see cref="Print"/>, but equal numbers have one spelling.</summary>
    public static string SpellingOf(JsonElement value, bool sortsKeys) => Append(new StringBuilder(), value, sortsKeys, isKey: true).ToString();

    /// <summary>Shortens a user's text for a message, and escapes its control characters.</summary>
    public static string Shown(string text)
    {
        int length = text.Length <= ShownCharsMax ? text.Length : ShownCharsMax - (char.IsLowSurrogate(text[ShownCharsMax]) ? 1 : 0);
        return Escape(new StringBuilder(), text.AsSpan(0, length)).Append(length < text.Length ? "..." : "").ToString();
    }

    private static StringBuilder Append(StringBuilder text, JsonElement value, bool sortsKeys, bool isKey)
    {
        string separator = "";
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                text.Append('{');

                // A repeated name keeps its first position and its last value, as in Confluent's parser.
                IEnumerable<JsonProperty> members = value.EnumerateObject();
                members = value.GetPropertyCount() > 1 ? members.GroupBy(member => member.Name, (_, all) => all.Last()) : members;
                foreach (JsonProperty member in sortsKeys ? members.OrderBy(member => member.Name, StringComparer.Ordinal) : members)
                {
                    Append(Escape(text.Append(separator).Append('"'), member.Name).Append("\":"), member.Value, sortsKeys, isKey);
                    separator = ",";
                }

                return text.Append('}');
            case JsonValueKind.Array:
                text.Append('[');
                foreach (JsonElement item in value.EnumerateArray())
                {
                    Append(text.Append(separator), item, sortsKeys, isKey);
                    separator = ",";
                }

                return text.Append(']');
            case JsonValueKind.String:
                return Escape(text.Append('"'), value.GetString()).Append('"');
            case JsonValueKind.Number when isKey:
                return text.Append(JsonNumber.Of(value).ToString());
            default:
                return text.Append(value.GetRawText());
        }
    }

    private static StringBuilder Escape(StringBuilder text, ReadOnlySpan<char> value)
    {
        foreach (char c in value)
        {
            _ = "\"\\\b\f\n\r\t".IndexOf(c, StringComparison.Ordinal) is >= 0 and int index ? text.Append('\\').Append("\"\\bfnrt"[index])
                : c < ' ' ? text.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:X4}")
                : text.Append(c);
        }

        return text;
    }
}
