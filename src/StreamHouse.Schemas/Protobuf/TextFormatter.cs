using System.Text;

namespace StreamHouse.Schemas.Protobuf;

/// <summary>Lays out tokens that have been parsed. It changes only the white space.</summary>
internal static class TextFormatter
{
    private const int IndentsMax = 8;

    /// <summary>Prints a file, with one statement on each line.</summary>
    public static string Format(ProtoTokens tokens)
    {
        StringBuilder text = new();
        (int depth, int valueDepth, int statement, bool isLineStart) = (0, 0, 0, true);
        for (int i = 0; i < tokens.Count; i++)
        {
            ReadOnlySpan<char> token = tokens[i];
            bool isInValue = valueDepth > 0 || (token is "{" && tokens[i - 1] is "=");
            valueDepth += !isInValue ? 0 : token is "{" ? 1 : token is "}" ? -1 : 0;
            depth -= !isInValue && token is "}" ? 1 : 0;
            if (isLineStart && i > 0 && token is not ";" && !(token is "}" && tokens[i - 1] is "{"))
            {
                bool isTop = depth == 0 && token is not "}";
                bool isNewSection = isTop && token is not "package" && (tokens[i - 1] is "}" || !token.SequenceEqual(tokens[statement]));
                statement = isTop ? i : statement;
                text.Append('\n', isNewSection ? 2 : 1).Append(' ', 2 * Math.Min(depth, IndentsMax));
            }
            else if (!isLineStart && HasSpaceBefore(tokens, i))
            {
                text.Append(' ');
            }
            text.Append(token);
            depth += !isInValue && token is "{" ? 1 : 0;
            isLineStart = !isInValue && token is "{" or "}" or ";";
        }
        return text.Append('\n').ToString();
    }

    /// <summary>Prints the tokens from <paramref name="first"/> to before <paramref name="end"/> on one line.</summary>
    public static string FormatLine(ProtoTokens tokens, int first, int end)
    {
        StringBuilder text = new();
        for (int i = first; i < end; i++)
        {
            text.Append(i > first && HasSpaceBefore(tokens, i) ? " " : "").Append(tokens[i]);
        }
        return text.ToString();
    }

    private static bool HasSpaceBefore(ProtoTokens tokens, int i) =>
        !tokens.IsGlued(i) && tokens[i] is not (";" or "," or ":" or ")" or "]" or ">" or "/")
        && tokens[i - 1] is not ("(" or "[" or "<" or "-" or "+" or "/");
}
