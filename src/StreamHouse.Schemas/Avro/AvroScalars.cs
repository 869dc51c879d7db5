using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace StreamHouse.Schemas.Avro;

/// <summary>Encodes the JSON values that have no parts. Each method returns null, or the reason why the value does not fit.</summary>
internal static partial class AvroScalars
{
    private static readonly string[] TimeFormats = ["yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK", AvroLogicalType.DateFormat];

    /// <param name="isPlain">Whether bytes are in Base64. Otherwise each character is a byte, as in Avro's own JSON.</param>
    /// <param name="isDefault">Whether the value is a default of the schema, and not a user's input.</param>
    public static string? Write(AvroType type, JsonElement json, bool isPlain, bool isDefault, AvroOutput output)
    {
        string? text = json.AsText();
        switch (type.Kind)
        {
            case AvroKind.Null:
                return json.ValueKind == JsonValueKind.Null ? null : "The value must be null.";
            case AvroKind.Boolean when json.ValueKind is JsonValueKind.True or JsonValueKind.False:
                output.Write([json.GetBoolean() ? (byte)1 : (byte)0]);
                return null;
            case AvroKind.Boolean:
                return "The value must be true or false.";
            case AvroKind.Int or AvroKind.Long:
                return text is not null && type.Logical is { Form: AvroForm.Time } time
                    ? WriteTime(time, text, output)
                    : WriteWhole(type, json, output);
            case AvroKind.Float or AvroKind.Double:
                return WriteFloating(type, json, text, output);
            case AvroKind.String when text is not null:
                output.WriteBytes(Encoding.UTF8.GetBytes(text));
                return null;
            case AvroKind.String:
                return "The value must be a string.";
            case AvroKind.Enum when text is not null && type.Positions!.TryGetValue(text, out int symbol):
                output.WriteLong(symbol);
                return null;
            case AvroKind.Enum:
                return "The value must be a symbol of the enum.";
            default:
                return WriteBinary(type, json, text, isPlain, isDefault, output);
        }
    }

    /// <summary>Whether a float or a double keeps all digits of a value.</summary>
    public static bool KeepsDigits(AvroType type, JsonElement json) => json.ValueKind == JsonValueKind.Number
        && (type.Kind == AvroKind.Float ? json.GetSingle().ToString("R", CultureInfo.InvariantCulture)
            : json.GetDouble().ToString("R", CultureInfo.InvariantCulture)) is var kept
        && char.IsAsciiDigit(kept[^1]) && AvroJson.Split(kept).Digits == AvroJson.Split(json.GetRawText()).Digits;

    private static string? WriteWhole(AvroType type, JsonElement json, AvroOutput output)
    {
        if (json.ValueKind != JsonValueKind.Number || !json.TryGetInt64(out long number) || (type.Kind == AvroKind.Int && number != (int)number))
        {
            return type.Kind == AvroKind.Int ? "The value must be a whole number of 32 bits." : "The value must be a whole number of 64 bits.";
        }
        output.WriteLong(number);
        return null;
    }

    private static string? WriteFloating(AvroType type, JsonElement json, string? text, AvroOutput output)
    {
        if (json.ValueKind != JsonValueKind.Number && text is not ("NaN" or "Infinity" or "-Infinity"))
        {
            return "The value must be a number.";
        }
        double number = text is null ? json.GetDouble() : double.Parse(text, CultureInfo.InvariantCulture);
        if (type.Kind == AvroKind.Float)
        {
            number = text is null ? json.GetSingle() : number;
            output.WriteFloat((float)number);
        }
        else
        {
            output.WriteDouble(number);
        }
        return text is null && !double.IsFinite(number) ? "The number is too large for its type." : null;
    }

    private static string? WriteTime(AvroLogicalType type, string text, AvroOutput output)
    {
        if (!DateTimeOffset.TryParseExact(text, TimeFormats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time))
        {
            return "The value must be a number, a date such as 2030-12-31, or a time such as 2030-12-31T23:59:59Z.";
        }
        (long units, long rest) = Math.DivRem(time.UtcTicks - DateTime.UnixEpoch.Ticks, type.TicksPerUnit);
        output.WriteLong(units);
        return rest == 0 ? null : "The time is more precise than its type.";
    }

    private static string? WriteBinary(AvroType type, JsonElement json, string? text, bool isPlain, bool isDefault, AvroOutput output)
    {
        AvroForm form = type.Logical?.Form ?? AvroForm.Stored;
        if (form == AvroForm.Decimal && (json.ValueKind == JsonValueKind.Number || (!isDefault && text is not null && Number().IsMatch(text))))
        {
            return WriteDecimal(type, text ?? json.GetRawText(), output);
        }
        byte[]? bytes = text is null ? null
            : form == AvroForm.Uuid && Guid.TryParseExact(text, "D", out Guid uuid) ? uuid.ToByteArray(bigEndian: true)
            : isPlain ? (json.TryGetBytesFromBase64(out byte[]? decoded) && Convert.ToBase64String(decoded) == text ? decoded : null)
            : text.AsSpan().ContainsAnyExceptInRange('\0', '\u00ff') ? null : Encoding.Latin1.GetBytes(text);

        // Avro's own JSON has a decimal as its bytes. A text that a person can type, such as "12,34", would become a wrong amount.
        if (form == AvroForm.Decimal
            && (bytes is null || (!isPlain && !isDefault && !text!.Any(char.IsControl))
                || (isPlain && bytes.Length <= AvroLogicalType.DecimalBytesMax && type.Logical!.Scale <= AvroLogicalType.ScaleMax)))
        {
            return "The value must be a number.";
        }
        return bytes is not null ? WriteSized(type, bytes, output)
            : form == AvroForm.Uuid ? "The value must be a UUID."
            : isPlain ? "The value must be a string in Base64." : "The value must be a string of characters up to U+00FF.";
    }

    private static string? WriteDecimal(AvroType type, string number, AvroOutput output)
    {
        const int DigitsMax = 3 * AvroLogicalType.DecimalBytesMax;
        (string digits, long exponent) = AvroJson.Split(number);
        long zeros = digits == "" ? 0 : exponent + type.Logical!.Scale;
        if (zeros < 0)
        {
            return "The number has more decimal places than the scale of its type.";
        }
        if (digits.Length + zeros > Math.Min(type.Logical!.Precision, DigitsMax) || type.Size > DigitsMax)
        {
            return "The number has more digits than the precision of its type, or the type is too large for a number.";
        }
        BigInteger unscaled = BigInteger.Parse("0" + digits, CultureInfo.InvariantCulture) * BigInteger.Pow(10, (int)zeros);
        unscaled = number[0] == '-' ? -unscaled : unscaled;
        byte[] bytes = unscaled.ToByteArray(isBigEndian: true);
        byte sign = unscaled.Sign < 0 ? byte.MaxValue : byte.MinValue;
        return WriteSized(type, [.. Enumerable.Repeat(sign, Math.Max(0, type.Size - bytes.Length)), .. bytes], output);
    }

    private static string? WriteSized(AvroType type, byte[] bytes, AvroOutput output)
    {
        if (type.Kind == AvroKind.Bytes)
        {
            output.WriteBytes(bytes);
            return null;
        }
        output.Write(bytes);
        return bytes.Length == type.Size ? null : $"The value must have {type.Size} bytes.";
    }

    [GeneratedRegex(@"^-?[0-9]+(\.[0-9]+)?\z")]
    private static partial Regex Number();
}
