using System.Globalization;
using System.Text;
using System.Text.Json;
using StreamHouse.PlainText;

namespace StreamHouse.Schemas.Avro;

/// <summary>Reads and prints JSON with the same results as Avro's library for Java.</summary>
internal static class AvroJson
{
    /// <summary>The most levels of arrays and objects in a schema.</summary>
    public const int DepthMax = 200;

    /// <summary>Parses JSON that may have comments. Every string of the result can be read.</summary>
    /// <exception cref="InvalidDataException">The text is not JSON.</exception>
    public static JsonElement Parse(ReadOnlySpan<byte> text, int depthMax)
    {
        try
        {
            Utf8JsonReader reader = new(text, new JsonReaderOptions { MaxDepth = depthMax, CommentHandling = JsonCommentHandling.Skip });
            bool mayHaveBadString = text.Contains((byte)'\\') || !System.Text.Unicode.Utf8.IsValid(text);
            while (mayHaveBadString && reader.Read())
            {
                if (reader.ValueIsEscaped || !System.Text.Unicode.Utf8.IsValid(reader.ValueSpan))
                {
                    _ = reader.GetString();
                }
            }
            return JsonElement.Parse(text, new JsonDocumentOptions { MaxDepth = depthMax, CommentHandling = JsonCommentHandling.Skip });
        }
        catch (JsonException e)
        {
            throw new InvalidDataException($"The text is not JSON. {JsonText.Describe(e)}", e);
        }
        catch (InvalidOperationException e)
        {
            throw new InvalidDataException("The text has a string that is not valid Unicode.", e);
        }
    }

    /// <summary>Returns the members of an object. A repeated name keeps its first position and its last value.</summary>
    public static OrderedDictionary<string, JsonElement> Members(this JsonElement json)
    {
        OrderedDictionary<string, JsonElement> members = [];
        foreach (JsonProperty member in json.EnumerateObject())
        {
            members[member.Name] = member.Value;
        }
        return members;
    }

    /// <summary>Returns a member if it is a string, or else null.</summary>
    public static string? TextOf(this OrderedDictionary<string, JsonElement> members, string name) => members.GetValueOrDefault(name).AsText();

    public static string? AsText(this JsonElement json) => json.ValueKind == JsonValueKind.String ? json.GetString() : null;

    public static StringBuilder AppendQuoted(this StringBuilder output, string text)
    {
        output.Append('"');
        foreach (char c in text)
        {
            _ = "\"\\\b\t\n\f\r".IndexOf(c, StringComparison.Ordinal) is >= 0 and int escape ? output.Append('\\').Append("\"\\btnfr"[escape])
                : c < ' ' ? output.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:X4}") : output.Append(c);
        }
        return output.Append('"');
    }

    /// <summary>Prints an integer with all its digits, and any other number as a double.</summary>
    public static string PrintNumber(string number) => number.AsSpan().ContainsAny(".eE")
        ? PrintDouble(double.Parse(number, CultureInfo.InvariantCulture))
        : number == "-0" ? "0" : number;

    /// <summary>Prints forms such as <c>1.0</c>, <c>1.0E7</c> and <c>"NaN"</c>.</summary>
    public static string PrintDouble(double number)
    {
        string text = number.ToString("R", CultureInfo.InvariantCulture);
        if (!double.IsFinite(number))
        {
            return $"\"{text}\"";
        }
        if (Math.Abs(number) is 0 or (>= 1e-3 and < 1e7))
        {
            return text.Contains('.', StringComparison.Ordinal) ? text : text + ".0";
        }
        (string digits, long exponent) = Split(text);
        return $"{(number < 0 ? "-" : "")}{digits[0]}.{(digits.Length > 1 ? digits[1..] : "0")}E{exponent + digits.Length - 1}";
    }

    /// <summary>Splits a JSON number into its digits, without a sign and outer zeros, and the power of ten of the last digit.</summary>
    public static (string Digits, long Exponent) Split(string number)
    {
        string[] parts = number.TrimStart('-').Split('e', 'E');
        int point = parts[0].IndexOf('.', StringComparison.Ordinal);
        string all = point < 0 ? parts[0] : parts[0].Remove(point, 1), digits = all.TrimEnd('0');
        long exponent = parts.Length == 1 ? 0 : (long)Math.Clamp(double.Parse(parts[1], CultureInfo.InvariantCulture), -1e12, 1e12);
        return (digits.TrimStart('0'), exponent + (point < 0 ? all.Length : point) - digits.Length);
    }
}
