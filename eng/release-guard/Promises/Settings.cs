using System.Text.RegularExpressions;

namespace StreamHouse.ReleaseGuard.Promises;

/// <summary>Lists the settings, their environment variables and the values that they accept.</summary>
public static partial class Settings
{
    /// <param name="listing">The output of <c>streamhouse --settings</c>.</param>
    public static IEnumerable<string> Read(string listing) => Entry().Matches(listing).SelectMany(entry =>
    {
        (string key, string range) = (entry.Groups["key"].Value, entry.Groups["range"].Value);
        string[] accepted = range is "text" or "any" ? ["*"] : range.Split(", ");
        IEnumerable<string> variables = entry.Groups["alias"].Captures.Select(alias => alias.Value).Prepend(entry.Groups["variable"].Value);
        return accepted.Select(value => $"{key} accepts {value}").Concat(variables.Select(variable => Variable(key, variable)));
    });

    /// <summary>The fact that a variable sets a setting.</summary>
    private static string Variable(string key, string variable) => $"{key} is read from {variable}";

    [GeneratedRegex(
        @"^(?<key>\S+) =.*\n(?: .*\n)*?(?: +Also read from (?<alias>\w+)\n)* +(?<range>[^;\n]+); (?<variable>STREAMHOUSE_\w+)$",
        RegexOptions.Multiline)]
    private static partial Regex Entry();
}
