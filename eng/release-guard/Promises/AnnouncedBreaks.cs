using System.Text.RegularExpressions;

namespace StreamHouse.ReleaseGuard.Promises;

/// <summary>
/// The changelog lists the names that the next release removes or changes under "Changed names". Each item begins with a name in backticks, and
/// excuses the breaks that contain it.
/// </summary>
public static partial class AnnouncedBreaks
{
    /// <summary>Returns the breaks that the changelog does not name, and the names that excuse nothing.</summary>
    public static IReadOnlyList<string> Compare(string changelog, IReadOnlyCollection<string> breaks)
    {
        string[] names = [.. Name().Matches(NamesOfNextRelease().Match(changelog).Groups[1].Value).Select(item => item.Groups[1].Value)];
        IEnumerable<string> unnamed = breaks.Where(line => !names.Any(name => line.Contains(name, StringComparison.Ordinal)));
        IEnumerable<string> idle = names.Where(name => !breaks.Any(line => line.Contains(name, StringComparison.Ordinal)));
        return [.. unnamed, .. idle.Select(name => $"CHANGELOG.md excuses nothing with: {name}")];
    }

    [GeneratedRegex(@"^Not released yet\.(?:(?!^## ).)*^### Changed names\n((?:(?!^#).)*)", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex NamesOfNextRelease();

    [GeneratedRegex("^- `([^`]+)`", RegexOptions.Multiline)]
    private static partial Regex Name();
}
