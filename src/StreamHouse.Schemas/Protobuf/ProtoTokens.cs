using System.Collections;

namespace StreamHouse.Schemas.Protobuf;

internal enum TokenKind
{
    End,
    Word,
    Number,
    String,
    Symbol,
}

/// <summary>The tokens of a .proto text without its comments, and a position in them.</summary>
internal sealed class ProtoTokens
{
    /// <summary>The most levels of messages, and of an option's value.</summary>
    public const int DepthMax = 32;

    private readonly string _text;
    private readonly List<(TokenKind Kind, int Start, int Length, int Line)> _tokens = [];
    private readonly BitArray _glued;

    /// <exception cref="InvalidDataException">A string or a comment does not end, or a character is invalid.</exception>
    public ProtoTokens(string text)
    {
        _text = text;
        int line = 1;
        for (int at = text.StartsWith('\uFEFF') ? 1 : 0, length; at < text.Length; at += length)
        {
            (TokenKind? kind, length) = Scan(text.AsSpan(at), line);
            if (kind is null)
            {
                line += text.AsSpan(at, length).Count('\n');
            }
            else
            {
                _tokens.Add((kind.Value, at, length, line));
            }
        }
        _tokens.Add((TokenKind.End, text.Length, 0, line));
        _glued = new BitArray(_tokens.Count);
    }

    public int Count => _tokens.Count - 1;

    public int Position { get; private set; }

    public TokenKind Kind => _tokens[Position].Kind;

    public int Line => _tokens[Position].Line;

    public ReadOnlySpan<char> this[int index] => index < Count ? _text.AsSpan(_tokens[index].Start, _tokens[index].Length) : "";

    /// <summary>Whether the token is printed with no space before it.</summary>
    public bool IsGlued(int index) => _glued[index];

    public void GlueNext() => _glued[Position] = true;

    public bool Is(string token, int ahead = 0) => this[Position + ahead].SequenceEqual(token);

    public bool Take(string token)
    {
        bool isThere = Is(token);
        Position += isThere ? 1 : 0;
        return isThere;
    }

    public void Expect(string token)
    {
        if (!Take(token))
        {
            throw Expected($"'{token}'");
        }
    }

    public ReadOnlySpan<char> Read(TokenKind kind, string what) => Kind == kind ? this[Position++] : throw Expected(what);

    public string ReadWord() => Kind == TokenKind.Word && this[Position].Length > ProtoText.NameCharsMax ? throw TooLong()
        : Read(TokenKind.Word, "a name").ToString();

    /// <summary>Reads words with dots between them, and perhaps one before them.</summary>
    public string ReadName()
    {
        int first = Position;
        string name = Take(".") ? "." + ReadWord() : ReadWord();
        while (Take("."))
        {
            name = name.Length <= ProtoText.NameCharsMax ? $"{name}.{ReadWord()}" : throw TooLong();
        }
        for (int i = first + 1; i < Position; i++)
        {
            _glued[i] = true;
        }
        return name;
    }

    public InvalidDataException Error(string problem) => new($"Line {Line}: {problem}");

    public InvalidDataException Expected(string what) =>
        Error($"Expected {what}, but found {(Kind == TokenKind.End ? "the end" : $"'{ProtoNames.Show(this[Position])}'")}.");

    public void CheckDepth(int depth)
    {
        if (depth > DepthMax)
        {
            throw Error($"A schema may have {DepthMax} levels.");
        }
    }

    // White space and comments have no kind.
    private static (TokenKind? Kind, int Length) Scan(ReadOnlySpan<char> rest, int line)
    {
        switch (rest)
        {
            case [' ' or (>= '\t' and <= '\r'), ..]:
                return (null, 1);
            case ['/', '/', ..]:
                return (null, rest.IndexOf('\n') is >= 0 and var lineEnd ? lineEnd : rest.Length);
            case ['/', '*', ..]:
                return (null, rest[2..].IndexOf("*/") is >= 0 and var end ? end + 4
                    : throw new InvalidDataException($"Line {line}: A comment does not end."));
            case ['"' or '\'', ..]:
                for (int i = 1; i < rest.Length && rest[i] is not ('\n' or '\0'); i += rest[i..] is ['\\', not '\n', ..] ? 2 : 1)
                {
                    if (rest[i] == rest[0])
                    {
                        return (TokenKind.String, i + 1);
                    }
                }
                throw new InvalidDataException($"Line {line}: A string does not end.");
            case [>= '0' and <= '9', ..] or ['.', >= '0' and <= '9', ..]:
                int length = 1;
                while (length < rest.Length && (rest[length] == '.' || ProtoNames.WordChars.Contains(rest[length])
                    || (rest[length] is '+' or '-' && rest[length - 1] is 'e' or 'E')))
                {
                    length++;
                }
                return (TokenKind.Number, length);
            case [var first, ..] when ProtoNames.WordChars.Contains(first):
                return (TokenKind.Word, rest.IndexOfAnyExcept(ProtoNames.WordChars) is >= 0 and var wordEnd ? wordEnd : rest.Length);
            default:
                return "{}[]()<>=;,.:+-/".Contains(rest[0]) ? (TokenKind.Symbol, 1)
                    : throw new InvalidDataException($"Line {line}: The character U+{(int)rest[0]:X4} is invalid here.");
        }
    }

    private InvalidDataException TooLong() => Error($"A name is too long. It may have {ProtoText.NameCharsMax} characters.");
}
