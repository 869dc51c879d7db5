using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;

namespace StreamHouse.Services.Security.Logins;

/// <summary>
/// Maps the subject of a certificate to a user, like Kafka's <c>ssl.principal.mapping.rules</c>. The rules are separated by commas, and the first
/// that matches counts. <c>DEFAULT</c> takes the whole subject. <c>RULE:pattern/replacement/</c> may end with L or U for lower or upper case.
/// </summary>
internal sealed partial class SubjectRules
{
    private readonly List<(Regex Pattern, string Replacement, string Case)> _rules = [];

    /// <summary>Whether there are no rules.</summary>
    public bool IsEmpty => _rules.Count == 0;

    /// <summary>Parses rules.</summary>
    /// <returns>An error message, or null if the rules are valid.</returns>
    public static string? TryParse(string text, out SubjectRules rules)
    {
        rules = new SubjectRules();
        int end = 0;
        foreach (Match rule in NextRule().Matches(text))
        {
            bool isDefault = !rule.Groups["pattern"].Success;
            string pattern = isDefault ? ".*" : rule.Groups["pattern"].Value;
            try
            {
                // Clients choose their subjects, so a match must take linear time.
                rules._rules.Add((
                    new Regex($@"\A(?:{pattern})\z", RegexOptions.NonBacktracking | RegexOptions.CultureInvariant),
                    isDefault ? "$0" : rule.Groups["replacement"].Value.Replace(@"\/", "/", StringComparison.Ordinal), rule.Groups["case"].Value));
            }
            catch (Exception e) when (e is ArgumentException or NotSupportedException)
            {
                return $"The pattern '{pattern}' cannot be used: {e.Message}";
            }
            end = rule.Index + rule.Length;
        }
        return text.AsSpan(end).IsWhiteSpace() ? null : $"'{text[end..]}' is not DEFAULT or a rule such as RULE:CN=([^,]*).*/$1/.";
    }

    /// <summary>Returns the user of a subject, and its <see cref="Login.Alias"/>. Null if no rule matches.</summary>
    public (string User, string? Alias)? Map(X500DistinguishedName subject)
    {
        (string java, string hex) = (SubjectSpelling.AsJava(subject), SubjectSpelling.WithHexEscapes(subject));

        // A rule first sees the subject without the commas inside its values. Otherwise it could take a part of a value for the user. The other
        // spellings are for rules that name an escape. Java's spelling never has the character NUL.
        string masked = Escapes().Replace(java, static escape => escape.Value == @"\," ? "\\\0" : escape.Value);
        if (Map(masked, hex, java)?.Replace('\0', ',') is not { } user)
        {
            return null;
        }
        string? alias = Map(hex) is { } former && former != user && Users.User.FindProblem(former) is null ? former : null;
        return alias is not null && Users.User.FindProblem(user) is not null ? (alias, null) : (user, alias);
    }

    private string? Map(params ReadOnlySpan<string> spellings)
    {
        foreach ((Regex pattern, string replacement, string letters) in _rules)
        {
            foreach (string subject in spellings)
            {
                if (pattern.Match(subject) is { Success: true } match)
                {
                    string user = match.Result(replacement);
                    return letters == "L" ? user.ToLowerInvariant() : letters == "U" ? user.ToUpperInvariant() : user;
                }
            }
        }
        return null;
    }

    [GeneratedRegex(@"\\.", RegexOptions.Singleline)]
    private static partial Regex Escapes();

    [GeneratedRegex(@"\G\s*(?:DEFAULT|RULE:(?<pattern>(?:\\.|[^\\/])*)/(?<replacement>(?:\\.|[^\\/])*)/(?<case>[LU]?))\s*(?:,|\z)")]
    private static partial Regex NextRule();
}
