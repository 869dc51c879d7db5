using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using StreamHouse.Services.Browsing.Decoding;
using StreamHouse.Services.Browsing.Matching;
using StreamHouse.Services.Security.Rules;

namespace StreamHouse.Services.Browsing.Showing;

/// <summary>The compiled masks of a topic. They hide a whole field if they cannot be applied to it. Thread-safe.</summary>
internal sealed class Masks
{
    private const int RulesMax = 32, RuleCharsMax = 500;

    private readonly JsonPath[] _paths;
    private readonly byte[][] _headers;
    private readonly Regex[] _patterns;
    private readonly bool _masksKey;

    /// <exception cref="FormatException">A rule is invalid.</exception>
    public Masks(StoredMasks stored)
    {
        string[] rules = [.. stored.Paths, .. stored.Headers, .. stored.Patterns];
        if (rules.Length > RulesMax || rules.Any(rule => rule.Length is 0 or > RuleCharsMax))
        {
            throw new FormatException($"A topic may have {RulesMax} masks, each of 1 to {RuleCharsMax} characters.");
        }
        _paths = [.. stored.Paths.Select(ParsePath)];
        _headers = [.. stored.Headers.Select(Encoding.UTF8.GetBytes)];
        _masksKey = stored.Key;
        _patterns = [.. stored.Patterns.Select(LinearRegex.Create)];
        if (Array.Find(_patterns, pattern => pattern.IsMatch("")) is { } empty)
        {
            throw new FormatException($"The pattern '{empty}' matches the empty text.");
        }
    }

    public bool HasPaths => _paths.Length > 0;

    public bool AppliesToValues => HasPaths || _patterns.Length > 0;

    private static ReadOnlySpan<byte> Mask => "***"u8;

    public ReadOnlySpan<byte> MaskKey(ReadOnlySpan<byte> key) => _masksKey ? Mask : MaskText(key);

    public ReadOnlySpan<byte> MaskHeader(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        foreach (byte[] masked in _headers)
        {
            if (name.SequenceEqual(masked) || Ascii.EqualsIgnoreCase(name, masked))
            {
                return Mask;
            }
        }

        // The message of an exception can quote any part of the record, and only patterns can find it there.
        if ((HasPaths || _masksKey || _headers.Length > 0) && LetterHeaders.HasException(name))
        {
            return Mask;
        }

        // This header of an active-active topic repeats the members of a set, and the parts of a counter.
        return AppliesToValues && name.SequenceEqual("streamhouse.merge"u8) ? Mask : MaskText(value);
    }

    /// <summary>Masks the matches of the patterns.</summary>
    public ReadOnlySpan<byte> MaskText(ReadOnlySpan<byte> text) => _patterns.Length == 0 ? text
        : text.Length > BoundedBuffer.ValueBytesMax || !Utf8.IsValid(text) ? Mask
        : Replace(Encoding.UTF8.GetString(text)) is { } masked ? Encoding.UTF8.GetBytes(masked) : text;

    /// <summary>Copies a JSON document, and replaces its masked parts. Returns false if it is invalid.</summary>
    public bool TryMaskJson(ReadOnlySpan<byte> json, BoundedBuffer output)
    {
        try
        {
            output.Clear();
            Copy copy = new(json, output);
            Span<uint> states = stackalloc uint[_paths.Length];
            states.Fill(JsonPath.Root);
            copy.Reader.Read();
            MaskValue(ref copy, states);
            output.Write(json[copy.Copied..]);
            return !copy.Reader.Read();
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or InvalidDataException)
        {
            return false;
        }
    }

    private static JsonPath ParsePath(string text) => JsonPath.Parse(text, out string rest) is var path && rest.Length == 0
        ? path : throw new FormatException($"The path '{text}' is invalid at '{rest}'.");

    // Replace has one timeout for all matches. An enumeration would have a new one for each match.
    private static void MarkMatches(Regex pattern, string text, bool[] isMasked) => _ = pattern.Replace(text, match =>
    {
        isMasked.AsSpan(match.Index, match.Length).Fill(true);
        return "";
    });

    // A Timestamp of Protobuf is shown as a text, but its schema has these two fields.
    private static bool SelectsPartOfTime(JsonPath path, uint states, ref Utf8JsonReader value)
    {
        return states != 0 && value.TokenType == JsonTokenType.String && value.ValueSpan is [.., (byte)'Z']
            && (Selects("\"seconds\""u8) || Selects("\"nanos\""u8)) && value.TryGetDateTimeOffset(out _);

        bool Selects(ReadOnlySpan<byte> member)
        {
            Utf8JsonReader name = new(member);
            return name.Read() && path.Selects(path.EnterMember(states, ref name));
        }
    }

    private void MaskValue(ref Copy copy, scoped ReadOnlySpan<uint> states)
    {
        for (int i = 0; i < states.Length; i++)
        {
            if (_paths[i].Selects(states[i]) || SelectsPartOfTime(_paths[i], states[i], ref copy.Reader))
            {
                int start = (int)copy.Reader.TokenStartIndex;
                copy.Reader.Skip();
                copy.Replace(start, (int)copy.Reader.BytesConsumed, Mask);
                return;
            }
        }
        if (copy.Reader.TokenType is not (JsonTokenType.StartObject or JsonTokenType.StartArray))
        {
            MaskToken(ref copy);
            return;
        }
        Span<uint> inner = stackalloc uint[states.Length];
        for (int index = 0; copy.Reader.Read() && copy.Reader.TokenType is not (JsonTokenType.EndObject or JsonTokenType.EndArray); index++)
        {
            bool isMember = copy.Reader.TokenType == JsonTokenType.PropertyName;
            for (int i = 0; i < states.Length; i++)
            {
                inner[i] = isMember ? _paths[i].EnterMember(states[i], ref copy.Reader) : _paths[i].EnterItem(states[i], index);
            }
            if (isMember)
            {
                MaskToken(ref copy);
                copy.Reader.Read();
            }
            MaskValue(ref copy, inner);
        }
    }

    // The patterns see strings without their escapes. Otherwise \u0040 would hide an @ from them.
    private void MaskToken(ref Copy copy)
    {
        bool isQuoted = copy.Reader.TokenType is JsonTokenType.String or JsonTokenType.PropertyName;
        if (_patterns.Length > 0 && Replace(isQuoted ? copy.Reader.GetString()! : Encoding.UTF8.GetString(copy.Reader.ValueSpan)) is { } masked)
        {
            int start = (int)copy.Reader.TokenStartIndex;
            copy.Replace(
                start, start + copy.Reader.ValueSpan.Length + (isQuoted ? 2 : 0),
                JsonEncodedText.Encode(Encoding.UTF8.GetBytes(masked), JavaScriptEncoder.UnsafeRelaxedJsonEscaping).EncodedUtf8Bytes);
        }
    }

    // Each pattern sees the original text. In one joined expression, a short match would leave the rest of a longer one visible.
    private string? Replace(string text)
    {
        bool[]? isMasked = null;
        foreach (Regex pattern in _patterns)
        {
            if (pattern.IsMatch(text))
            {
                MarkMatches(pattern, text, isMasked ??= new bool[text.Length]);
            }
        }
        if (isMasked is null)
        {
            return null;
        }
        StringBuilder masked = new();
        for (int i = 0; i < text.Length; i++)
        {
            if (!isMasked[i])
            {
                masked.Append(text[i]);
            }
            else if (i == 0 || !isMasked[i - 1])
            {
                masked.Append("***");
            }
        }
        return masked.ToString();
    }

    private ref struct Copy(ReadOnlySpan<byte> json, BoundedBuffer output)
    {
        public Utf8JsonReader Reader = new(json);

        private readonly ReadOnlySpan<byte> _json = json;

        public int Copied { get; private set; }

        public void Replace(int start, int end, scoped ReadOnlySpan<byte> text)
        {
            output.Write(_json[Copied..start]);
            output.Write("\""u8);
            output.Write(text);
            output.Write("\""u8);
            Copied = end;
        }
    }
}
