using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;

namespace StreamHouse.Server.Security.Logins;

/// <summary>
/// Maps the subject of a certificate to a user, like Kafka's <c>ssl.principal.mapping.rules</c>. The rules are separated by commas, and the first
/// that matches counts. <c>DEFAULT</c> takes the whole subject. <c>RULE:pattern/replacement/</c> may end with L or U for lower or upper case.
/// </summary>
internal sealed partial class SubjectRules
{
    private static readonly Dictionary<string, string> Attributes = new()
    {
        ["2.5.4.3"] = "CN", ["2.5.4.6"] = "C", ["2.5.4.7"] = "L", ["2.5.4.8"] = "ST", ["2.5.4.9"] = "STREET", ["2.5.4.10"] = "O", ["2.5.4.11"] = "OU",
        ["0.9.2342.19200300.100.1.1"] = "UID", ["0.9.2342.19200300.100.1.25"] = "DC",
    };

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

    /// <summary>Writes a subject as RFC 2253 does, for example <c>CN=alice,O=Example</c>.</summary>
    public static string Format(X500DistinguishedName subject) => string.Join(',', subject.EnumerateRelativeDistinguishedNames().Select(part =>
        part.HasMultipleElements || part.GetSingleElementValue() is not { } value
            ? $"#{Convert.ToHexStringLower(part.RawData.Span)}"
            : $"{Attributes.GetValueOrDefault(part.GetSingleElementType().Value!) ?? part.GetSingleElementType().Value}={Escape(value)}"));

    /// <summary>Returns the user of a subject. Null if no rule matches.</summary>
    public string? Map(string subject)
    {
        foreach ((Regex pattern, string replacement, string letters) in _rules)
        {
            if (pattern.Match(subject) is { Success: true } match)
            {
                string user = match.Result(replacement);
                return letters == "L" ? user.ToLowerInvariant() : letters == "U" ? user.ToUpperInvariant() : user;
            }
        }
        return null;
    }

    // Hex escapes leave no comma or equals sign in a value. So the name "x,OU=admins" cannot match a rule for that unit.
    private static string Escape(string value) => Special().Replace(value, static c => $"\\{(int)c.Value[0]:X2}");

    [GeneratedRegex("""[,=+"\\<>;\x00-\x1F]""")]
    private static partial Regex Special();

    [GeneratedRegex(@"\G\s*(?:DEFAULT|RULE:(?<pattern>(?:\\.|[^\\/])*)/(?<replacement>(?:\\.|[^\\/])*)/(?<case>[LU]?))\s*(?:,|\z)")]
    private static partial Regex NextRule();
}
