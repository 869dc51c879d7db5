using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace StreamHouse.PlainText;

/// <summary>
/// Reads the text that users hand over. It is UTF-8, unless a byte order mark says otherwise. Each error is an
/// <see cref="InvalidDataException"/> that quotes nothing, because the text may be a secret. <see cref="LineReader"/> does the same for streams.
/// </summary>
internal static class TextInput
{
    /// <summary>The limit of settings, certificates and secrets.</summary>
    public const int FileBytesMax = 4 << 20;

    // An exception would not tell the line. So a wrong byte becomes U+FFFF, which Unicode reserves for such marks.
    private static readonly Encoding StrictUtf8 =
        Encoding.GetEncoding("utf-8", EncoderFallback.ExceptionFallback, new DecoderReplacementFallback("\uFFFF"));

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

    /// <summary>Decodes a stream, and leaves it open. Check the result with <see cref="IsText"/>.</summary>
    public static StreamReader Open(Stream input, int bufferBytes = -1) => new(input, StrictUtf8, bufferSize: bufferBytes, leaveOpen: true);

    public static string Decode(ReadOnlyMemory<byte> bytes, bool isLenient = false)
    {
        using MemoryStream input = new(bytes.ToArray());
        using StreamReader reader = isLenient ? new(input) : Open(input);
        char[] text = reader.ReadToEnd().ToCharArray();
        MarkDamage(reader, text);
        int wrong = isLenient ? text.IndexOf('\uFFFF') : text.IndexOfAny('\0', '\uFFFF');
        return wrong < 0 ? new(text) : throw NoText(line: Clean(new(text, 0, wrong)).Count('\n') + 1);
    }

    /// <summary>In UTF-16, a reader turns half a character into U+FFFD. This makes <see cref="IsText"/> refuse it.</summary>
    public static void MarkDamage(StreamReader reader, Span<char> text)
    {
        if (reader.CurrentEncoding.CodePage != StrictUtf8.CodePage)
        {
            text.Replace('\uFFFD', '\uFFFF');
        }
    }

    /// <summary>Returns the text as UTF-8 without a byte order mark. It copies only text of another encoding.</summary>
    /// <param name="isLenient">Keeps bytes that are not UTF-8, so that the caller's parser can name their place.</param>
    public static ReadOnlyMemory<byte> ToUtf8(ReadOnlyMemory<byte> bytes, bool isLenient = false)
    {
        bool staysAsItIs = isLenient ? bytes.Span is not [0xFE or 0xFF, ..] : IsText(bytes.Span);
        return staysAsItIs ? WithoutMark(bytes) : Encoding.UTF8.GetBytes(Decode(bytes));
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

    /// <summary>NUL and U+FFFF are valid UTF-8, but no text has them.</summary>
    public static bool IsText(ReadOnlySpan<byte> bytes) => Utf8.IsValid(bytes) && !bytes.Contains((byte)0) && bytes.IndexOf("\uFFFF"u8) < 0;

    public static bool IsBlank(ReadOnlySpan<byte> line) => !line.ContainsAnyExcept((byte)' ', (byte)'\t');

    /// <summary>Drops a byte order mark. Files that were joined have one at the start of any line.</summary>
    public static ReadOnlyMemory<byte> WithoutMark(ReadOnlyMemory<byte> utf8) => utf8.Span is [0xEF, 0xBB, 0xBF, ..] ? utf8[3..] : utf8;

    public static InvalidDataException NoText(long line) =>
        new($"Line {line} is not valid UTF-8 text. It may have an encoding such as Windows-1252, or be binary. Save it as UTF-8.");
}
