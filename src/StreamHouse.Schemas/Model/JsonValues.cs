using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;

namespace StreamHouse.Schemas.Model;

/// <summary>Recognizes JSON, and converts numbers and strings for it.</summary>
internal static class JsonValues
{
    public const int DepthMax = 64;

    /// <summary>Whether the bytes begin like an object or an array. Other JSON counts as text.</summary>
    public static bool LooksLikeJson(ReadOnlySpan<byte> value) => value.TrimStart(" \t\r\n"u8) is [(byte)'{' or (byte)'[', ..];

    public static bool IsJson(ReadOnlySpan<byte> value)
    {
        try
        {
            Utf8JsonReader reader = new(value);
            return LooksLikeJson(value) && reader.Read() && reader.TrySkip() && !reader.Read();
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>Writes NaN and the infinities as strings.</summary>
    public static void WriteFloating<T>(this Utf8JsonWriter json, T number)
        where T : System.Numerics.IFloatingPoint<T>
    {
        string text = number.ToString("R", CultureInfo.InvariantCulture);
        if (T.IsFinite(number))
        {
            json.WriteRawValue(text);
        }
        else
        {
            json.WriteStringValue(text);
        }
    }

    /// <summary>Returns the text of a string field.</summary>
    /// <exception cref="InvalidDataException">It is not UTF-8, so the value has another format.</exception>
    public static string TextOf(ReadOnlySpan<byte> bytes) =>
        Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : throw new InvalidDataException("A string is not UTF-8.");
}
