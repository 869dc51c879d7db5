using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace StreamHouse.Schemas.Protobuf;

/// <summary>A number, a word or a string of a .proto text.</summary>
/// <param name="Text">A number or a word, without its sign.</param>
/// <param name="Bytes">The content of a string.</param>
internal sealed record ProtoConstant(string Text, bool IsNegative, byte[]? Bytes)
{
    public string? Word => Bytes is null && !IsNegative && ProtoNames.IsWord(Text) ? Text : null;

    public string? Utf8Text => Bytes is not null && Utf8.IsValid(Bytes) ? Encoding.UTF8.GetString(Bytes) : null;

    public Int128? Integer
    {
        get
        {
            (int radix, int start) = Text is ['0', 'x' or 'X', _, ..] ? (16, 2) : Text is ['0', ..] ? (8, 0) : (10, 0);
            (Int128 value, int count) = ReadDigits(Text.AsSpan(start), radix, 25);
            return count == 0 || start + count < Text.Length ? null : IsNegative ? -value : value;
        }
    }

    public double? Floating
    {
        get
        {
            const NumberStyles Styles = NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;
            double? size = Text.ToLowerInvariant() switch
            {
                "inf" or "infinity" => double.PositiveInfinity,
                "nan" => double.NaN,
                _ when Integer is { } integer => (double)Int128.Abs(integer),
                var text => double.TryParse(text.TrimEnd('f'), Styles, CultureInfo.InvariantCulture, out double number) ? number : null,
            };
            return IsNegative ? -size : size;
        }
    }

    public static ProtoConstant Read(ProtoTokens tokens)
    {
        if (tokens.Kind == TokenKind.String)
        {
            ArrayBufferWriter<byte> bytes = new();
            while (tokens.Kind == TokenKind.String)
            {
                Unescape(tokens.Read(TokenKind.String, "a string")[1..^1], bytes, tokens);
            }
            return new ProtoConstant("", false, bytes.WrittenSpan.ToArray());
        }
        bool isNegative = !tokens.Take("+") && tokens.Take("-");
        return new ProtoConstant(
            tokens.Kind == TokenKind.Word ? tokens.ReadName() : tokens.Read(TokenKind.Number, "a value").ToString(), isNegative, null);
    }

    public static string ReadString(ProtoTokens tokens) => tokens.Kind != TokenKind.String ? throw tokens.Expected("a string")
        : Read(tokens).Utf8Text ?? throw tokens.Error("A string is not UTF-8.");

    public static int ReadInt32(ProtoTokens tokens) => tokens.Kind != TokenKind.Number && !tokens.Is("-") ? throw tokens.Expected("a number")
        : Read(tokens).Integer is { } number && number >= int.MinValue && number <= int.MaxValue ? (int)number
        : throw tokens.Error("The number is invalid or too large.");

    public static string Print(double value, bool isFloat)
    {
        value = isFloat ? (float)value : value;
        return double.IsNaN(value) ? "nan" : double.IsInfinity(value) ? value > 0 ? "inf" : "-inf"
            : (isFloat ? ((float)value).ToString("R", CultureInfo.InvariantCulture) : value.ToString("R", CultureInfo.InvariantCulture))
                .ToLowerInvariant();
    }

    public static string Quote(string text) => $"\"{Escape(Encoding.UTF8.GetBytes(text), isText: true)}\"";

    /// <summary>Returns what stands between the quotes. Letters beyond ASCII stay readable only in a text.</summary>
    public static string Escape(ReadOnlySpan<byte> bytes, bool isText)
    {
        StringBuilder text = new(bytes.Length);
        for (int size; !bytes.IsEmpty; bytes = bytes[size..])
        {
            if (isText && Rune.DecodeFromUtf8(bytes, out Rune rune, out size) == OperationStatus.Done && !rune.IsAscii && Rune.IsLetter(rune))
            {
                text.Append(rune);
                continue;
            }
            size = 1;
            _ = (char)bytes[0] switch
            {
                '\n' => text.Append("\\n"),
                '\r' => text.Append("\\r"),
                '\t' => text.Append("\\t"),
                '"' or '\\' => text.Append('\\').Append((char)bytes[0]),
                < ' ' or > '~' => text.Append('\\').Append(bytes[0] >> 6).Append((bytes[0] >> 3) & 7).Append(bytes[0] & 7),
                var plain => text.Append(plain),
            };
        }
        return text.ToString();
    }

    private static (Int128 Value, int Count) ReadDigits(ReadOnlySpan<char> text, int radix, int countMax)
    {
        (Int128 value, int count) = (0, 0);
        while (count < Math.Min(text.Length, countMax)
            && "0123456789abcdef".AsSpan(0, radix).IndexOf(char.ToLowerInvariant(text[count])) is >= 0 and var digit)
        {
            (value, count) = (value * radix + digit, count + 1);
        }
        return (value, count);
    }

    private static void Unescape(ReadOnlySpan<char> rest, ArrayBufferWriter<byte> bytes, ProtoTokens tokens)
    {
        while (rest.IndexOf('\\') is >= 0 and var slash)
        {
            Encoding.UTF8.GetBytes(rest[..slash], bytes);
            rest = rest[(slash + 1)..];
            if ("abfnrtv\\'\"?".IndexOf(rest[0]) is >= 0 and var simple)
            {
                bytes.Write([(byte)"\a\b\f\n\r\t\v\\'\"?"[simple]]);
                rest = rest[1..];
                continue;
            }
            (int start, int radix, int digits) = rest[0] switch { 'x' or 'X' => (1, 16, 2), 'u' => (1, 16, 4), 'U' => (1, 16, 8), _ => (0, 8, 3) };
            (Int128 value, int count) = ReadDigits(rest[start..], radix, digits);
            rest = rest[(start + count)..];
            if (digits == 4 && char.IsHighSurrogate((char)value) && rest is ['\\', 'u', ..]
                && ReadDigits(rest[2..], 16, 4) is (var low, 4) && char.IsLowSurrogate((char)low))
            {
                value = char.ConvertToUtf32((char)value, (char)low);
                rest = rest[6..];
            }
            if (count == 0 || (digits > 3 && (count < digits || !Rune.IsValid((uint)value))))
            {
                throw tokens.Error("A string has an invalid escape.");
            }
            bytes.Write<byte>(digits > 3 ? Encoding.UTF8.GetBytes(char.ConvertFromUtf32((int)value)) : [(byte)value]);
        }
        Encoding.UTF8.GetBytes(rest, bytes);
    }
}
