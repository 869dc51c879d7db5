using System.Text.RegularExpressions;

namespace StreamHouse.Services.Security.Copying;

/// <summary>Names that an ACL can select: one name, or all with a prefix.</summary>
internal readonly record struct NameScope(string Text, bool IsPrefix)
{
    /// <summary>Returns the names that both select. Null if there are none.</summary>
    public NameScope? Intersect(NameScope other) => Covers(other) ? other : other.Covers(this) ? this : null;

    public bool Covers(NameScope other) => IsPrefix ? other.Text.StartsWith(Text, StringComparison.Ordinal) : this == other;
}

/// <summary>
/// Translates a regular expression into the names and prefixes of ACLs. They never select more than the expression does. It knows plain text,
/// alternatives, parentheses, and <c>.*</c> at the end.
/// </summary>
internal sealed partial class GroupScopes
{
    private const int ScopesMax = 100, TokensMax = 1000;

    private readonly Queue<string> _tokens;

    private GroupScopes(string pattern) => _tokens = new(Token().Matches(pattern).Select(static m => m.Value));

    /// <summary>Returns nothing if the valid expression <paramref name="pattern"/> has any other construct.</summary>
    public static IReadOnlyList<NameScope> Of(string pattern)
    {
        GroupScopes parser = new(pattern.StartsWith('^') ? pattern[1..] : pattern);
        return parser._tokens.Count <= TokensMax && parser.ReadAlternatives() is { } scopes && parser._tokens.Count == 0
            ? [.. scopes.Distinct()] : [];
    }

    [GeneratedRegex(@"\.\*|\(\?:|\$\z|\\.|.", RegexOptions.Singleline)]
    private static partial Regex Token();

    private List<NameScope>? ReadAlternatives()
    {
        List<NameScope>? scopes = ReadSequence();
        while (scopes is not null && _tokens.TryPeek(out string? next) && next == "|")
        {
            _tokens.Dequeue();
            scopes = ReadSequence() is { } more ? [.. scopes, .. more] : null;
        }
        return scopes;
    }

    private List<NameScope>? ReadSequence()
    {
        List<NameScope> scopes = [new("", IsPrefix: false)];
        while (_tokens.TryPeek(out string? token) && token is not ("|" or ")"))
        {
            _tokens.Dequeue();
            if (token == "$" && _tokens.Count == 0)
            {
                break;
            }

            // A dot also matches itself, so it can stand for that.
            List<NameScope>? next = token switch
            {
                ".*" => [new("", IsPrefix: true)],
                "(" or "(?:" => ReadAlternatives() is { } inner && _tokens.TryDequeue(out _) ? inner : null,
                ['\\', '.' or '-' or '/' or ':' or ' '] => [new(token[1..], IsPrefix: false)],
                [var c] when !@"\*+?[]{}^$".Contains(c, StringComparison.Ordinal) => [new(token, IsPrefix: false)],
                _ => null,
            };
            if (next is null || scopes.Exists(static s => s.IsPrefix) || scopes.Count * next.Count > ScopesMax)
            {
                return null;
            }
            scopes = [.. scopes.SelectMany(start => next.Select(end => end with { Text = start.Text + end.Text }))];
        }
        return scopes;
    }
}
