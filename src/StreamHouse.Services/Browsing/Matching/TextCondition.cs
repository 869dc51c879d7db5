using System.Text;
using System.Text.RegularExpressions;
using StreamHouse.PlainText;
using StreamHouse.Services.Browsing.Decoding;

namespace StreamHouse.Services.Browsing.Matching;

/// <summary>Looks for a text or a regular expression in UTF-8, also behind the escapes of JSON. Not thread-safe.</summary>
internal sealed class TextCondition(string text, bool ignoresCase, bool isWhole = false, Regex? regex = null)
{
    private readonly byte[] _bytes = Encoding.UTF8.GetBytes(text);
    private byte[] _unescaped = [];
    private char[] _chars = [];

    /// <summary>Whether everything matches.</summary>
    public bool IsEmpty { get; } = text.Length == 0 && regex is null;

    public bool Matches(ReadOnlySpan<byte> value) => IsEmpty || IsIn(value)
        || (JsonText.HasEscapes(value)
            && (IsIn(Unescape(value, staysJson: false)) || (text.Contains('\\') && IsIn(Unescape(value, staysJson: true)))));

    /// <summary>Whether <see cref="Matches"/> sees only the beginning of a value.</summary>
    public bool IsPartialIn(ReadOnlySpan<byte> value) =>
        value.Length > BoundedBuffer.ValueBytesMax && !IsEmpty && (ignoresCase || regex is not null || JsonText.HasEscapes(value));

    private static T[] Fit<T>(ref T[] buffer, ref ReadOnlySpan<byte> value)
    {
        value = value[..Math.Min(value.Length, BoundedBuffer.ValueBytesMax)];
        return buffer = buffer.Length >= value.Length ? buffer : new T[Math.Min(2 * value.Length, BoundedBuffer.ValueBytesMax)];
    }

    private ReadOnlySpan<byte> Unescape(ReadOnlySpan<byte> value, bool staysJson)
    {
        byte[] target = Fit(ref _unescaped, ref value);
        return JsonText.Unescape(value, target, staysJson);
    }

    private bool IsIn(ReadOnlySpan<byte> value)
    {
        if (!ignoresCase && regex is null)
        {
            return isWhole ? value.SequenceEqual(_bytes) : value.IndexOf(_bytes) >= 0;
        }
        char[] target = Fit(ref _chars, ref value);
        ReadOnlySpan<char> chars = target.AsSpan(0, Encoding.UTF8.GetChars(value, target));
        return regex?.IsMatch(chars)
            ?? (isWhole ? chars.Equals(text, StringComparison.OrdinalIgnoreCase) : chars.Contains(text, StringComparison.OrdinalIgnoreCase));
    }
}
