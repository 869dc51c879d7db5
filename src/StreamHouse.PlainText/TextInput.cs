using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace StreamHouse.PlainText;

/// <summary>
/// Reads the text that users hand over. It is UTF-8 or UTF-16, with or without a byte order mark. Each error is an <see cref="InvalidDataException"/>
/// that names the cause and quotes nothing, because the text may be a secret. <see cref="LineReader"/> does the same for streams.
/// </summary>
internal static class TextInput
{
    /// <summary>The limit of settings, certificates and secrets.</summary>
    public const int FileBytesMax = 4 << 20;

    /// <summary>The number of bytes that tell the encoding.</summary>
    public const int MarkBytes = 4;

    /// <summary>Reads a file or a pipe.</summary>
    /// <param name="path">The path. It may begin with <c>~</c>.</param>
    /// <param name="isLenient">Replaces bytes that are not UTF-8. Use it for formats in which only comments can have them.</param>
    public static string ReadFile(string path, bool isLenient = false) => Decode(ReadBytes(path), isLenient);

    /// <summary>Reads a password or a token, without the line ends around it.</summary>
    public static string ReadSecret(string path) => ReadFile(path).Trim('\r', '\n');

    /// <summary>Reads the bytes of a file or a pipe, up to <see cref="FileBytesMax"/>.</summary>
    public static ReadOnlyMemory<byte> ReadBytes(string path)
    {
        using FileStream file = File.OpenRead(HomePath.Expand(path));
        ArrayBufferWriter<byte> bytes = new();
        while (file.Read(bytes.GetSpan(4096)) is > 0 and var read)
        {
            bytes.Advance(read);
            if (bytes.WrittenCount > FileBytesMax)
            {
                throw new InvalidDataException($"It is larger than {Sizes.Format(FileBytesMax)}. Check that it is the right file.");
            }
        }
        return bytes.WrittenMemory;
    }

    public static string Decode(ReadOnlyMemory<byte> bytes, bool isLenient = false) => Encoding.UTF8.GetString(ToUtf8(bytes, isLenient).Span);

    /// <summary>Returns the text as UTF-8 without a byte order mark. It copies only text of another encoding.</summary>
    public static ReadOnlyMemory<byte> ToUtf8(ReadOnlyMemory<byte> bytes, bool isLenient = false)
    {
        if (WideEncodingOf(bytes.Span) is { } wide)
        {
            try
            {
                bytes = Encoding.UTF8.GetBytes(wide.GetString(bytes.Span));
            }
            catch (DecoderFallbackException e)
            {
                throw new InvalidDataException(Broken(wide), e);
            }
        }
        return isLenient || IsText(bytes.Span) ? WithoutMark(bytes) : throw new InvalidDataException(ExplainEncoding(bytes));
    }

    /// <summary>Returns the lines that are not blank, with their numbers. A line ends with LF, CR LF or CR.</summary>
    public static IEnumerable<(int Number, ReadOnlyMemory<byte> Text)> Lines(ReadOnlyMemory<byte> utf8)
    {
        for (int number = 1; !utf8.IsEmpty; number++)
        {
            int end = utf8.Span.IndexOfAny((byte)'\n', (byte)'\r');
            ReadOnlyMemory<byte> line = WithoutMark(end < 0 ? utf8 : utf8[..end]);
            utf8 = end < 0 ? default : utf8[(end + (utf8.Span[end..].StartsWith("\r\n"u8) ? 2 : 1))..];
            if (!IsBlank(line.Span))
            {
                yield return (number, line);
            }
        }
    }

    /// <summary>Cleans a document that another program has decoded: it drops the byte order mark, and reads a lone CR as a line end.</summary>
    public static string Clean(string text) => text.TrimStart('\uFEFF').Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');

    /// <summary>A NUL is valid UTF-8, but it reveals UTF-16 that has no mark or was appended to other text.</summary>
    public static bool IsText(ReadOnlySpan<byte> bytes) => Utf8.IsValid(bytes) && !bytes.Contains((byte)0);

    public static bool IsBlank(ReadOnlySpan<byte> line) => !line.ContainsAnyExcept((byte)' ', (byte)'\t');

    /// <summary>Drops a byte order mark. Files that were joined have one at the start of any line.</summary>
    public static ReadOnlyMemory<byte> WithoutMark(ReadOnlyMemory<byte> utf8) => utf8.Span is [0xEF, 0xBB, 0xBF, ..] ? utf8[3..] : utf8;

    /// <summary>Recognizes UTF-16 and UTF-32 by the first bytes. Null stands for UTF-8.</summary>
    public static Encoding? WideEncodingOf(ReadOnlySpan<byte> start) => start switch
    {
        [0xFF, 0xFE, 0, 0, ..] => new UTF32Encoding(bigEndian: false, byteOrderMark: false, throwOnInvalidCharacters: true),
        [0, 0, 0xFE, 0xFF, ..] => new UTF32Encoding(bigEndian: true, byteOrderMark: false, throwOnInvalidCharacters: true),
        [0xFF, 0xFE, ..] or [>= 9, 0, >= 9, 0, ..] or [_, >= 3 and <= 6, _, >= 3 and <= 6, ..] =>
            new UnicodeEncoding(bigEndian: false, byteOrderMark: false, throwOnInvalidBytes: true),
        [0xFE, 0xFF, ..] or [0, >= 9, 0, >= 9, ..] => new UnicodeEncoding(bigEndian: true, byteOrderMark: false, throwOnInvalidBytes: true),
        _ => null,
    };

    public static string Broken(Encoding wide) =>
        $"The text begins as {wide.WebName.ToUpperInvariant()}, but is cut off or goes on in another encoding. Save it as UTF-8.";

    /// <summary>Says where bytes are not UTF-8, and what they may be.</summary>
    public static string ExplainEncoding(ReadOnlyMemory<byte> bytes, long firstLine = 1) =>
        $"Line {firstLine - 1 + Lines(bytes).FirstOrDefault(line => !IsText(line.Text.Span)).Number} is not valid UTF-8 text. "
        + (bytes.Span is [0x1F, 0x8B, ..] or [0x50, 0x4B, 3, 4, ..] or [0x28, 0xB5, 0x2F, 0xFD, ..] ? "It is compressed. Unpack it first."
            : bytes.Span.Contains((byte)0) ? "It is binary, or UTF-16 without a byte order mark."
            : "It may have an encoding such as Windows-1252. Save it as UTF-8.");
}
