using System.Text.RegularExpressions;

namespace StreamHouse.Schemas.Protobuf;

/// <summary>Prepares the text of an uploaded .proto file for the parser, which has no limits of its own.</summary>
internal static partial class ProtoText
{
    public const int NameCharsMax = 250;

    private const int BracesMax = 2000, DepthMax = 32, NamePartsMax = 128;

    /// <summary>
    /// Removes the comments, and empties the strings that are not names or paths. So the parser sees the same tokens as the checks.
    /// The line numbers do not change.
    /// </summary>
    /// <exception cref="InvalidDataException">The file exceeds a limit.</exception>
    public static string Clean(string text)
    {
        string clean = CommentsAndStrings().Replace(text, static found => found.Value[0] == '/'
            ? " " + new string('\n', found.ValueSpan.Count('\n'))
            : PlainString().Match(found.Value) is { Success: true } plain ? $"\"{plain.Groups[2].Value}\"" : "\"\"");
        CheckShape(clean);
        return clean;
    }

    /// <summary>Returns the paths that a clean text imports.</summary>
    public static IEnumerable<string> FindImports(string clean) => Import().Matches(clean).Select(import => import.Groups[1].Value).Distinct();

    // The name of an option includes the names of the blocks around it, and the parser copies all its parts for each value. In a list, a block's
    // name can stand far before it. So each open block counts with its longest name so far.
    private static void CheckShape(string clean)
    {
        Stack<int> blocks = [];
        (int braces, int parts, int longest, int outer) = (0, 0, 0, 0);
        foreach (ValueMatch found in Tokens().EnumerateMatches(clean))
        {
            ReadOnlySpan<char> token = clean.AsSpan(found.Index, found.Length);
            if (token is "{")
            {
                blocks.Push(longest);
                (braces, outer, longest) = (braces + 1, outer + longest, 0);
            }
            else if (token is "}" && blocks.Count > 0)
            {
                longest = blocks.Pop();
                outer -= longest;
            }
            parts = token is "{" or "}" or "=" or ":" or ";" or "," ? 0 : parts + 1 + token.Count('.');
            longest = Math.Max(longest, parts);
            if (braces > BracesMax || blocks.Count > DepthMax)
            {
                throw new InvalidDataException($"It may have {BracesMax} blocks and {DepthMax} levels.");
            }
            if (token.Length > NameCharsMax || outer + parts > NamePartsMax)
            {
                throw new InvalidDataException($"A name is too long. It may have {NameCharsMax} characters and {NamePartsMax} parts.");
            }
        }
    }

    [GeneratedRegex("""//[^\r\n]*|/\*[\s\S]*?(?:\*/|\z)|"(?:[^"\\\n]|\\.)*"?|'(?:[^'\\\n]|\\.)*'?""")]
    private static partial Regex CommentsAndStrings();

    [GeneratedRegex("""^(["'])(?!.*//)([\w./-]{0,250})\1\z""")]
    private static partial Regex PlainString();

    [GeneratedRegex("""[{}=:;,]|[^\s{}=:;,()\[\]<>"]+""")]
    private static partial Regex Tokens();

    [GeneratedRegex("""(?<![\w"./-])import\s*(?:public\s*)?"([^"]*)["]""")]
    private static partial Regex Import();
}
