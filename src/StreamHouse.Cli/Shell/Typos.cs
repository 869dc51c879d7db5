using StreamHouse.PlainText;

namespace StreamHouse.Cli.Shell;

/// <summary>Finds the name that a mistyped word probably means.</summary>
internal static class Typos
{
    /// <summary>Returns <c>"Did you mean 'topic'?"</c>, or null if no name is similar.</summary>
    public static string? Question(string word, IEnumerable<string> names) => Ask(Closest(word, names));

    /// <summary>Returns the question for the given names, or null if there is none.</summary>
    public static string? Ask(List<string> names) =>
        names.Count == 0 ? null : $"Did you mean {string.Join(" or ", names.Select(name => $"'{name}'"))}?";

    /// <summary>Returns the names with the fewest changes to the word, at most three. Empty if all differ too much.</summary>
    public static List<string> Closest(string word, IEnumerable<string> names)
    {
        // One change in a short word, up to three in a long one.
        int allowed = Math.Clamp((word.TrimStart('-').Length + 1) / 3, 1, 3);
        List<(string Name, int Changes)> similar = [];
        foreach (string name in names.Distinct(StringComparer.Ordinal))
        {
            int changes = IsBeginning(word, name) ? 1 : EditDistance.Between(word, name);
            if (changes <= allowed)
            {
                similar.Add((name, changes));
            }
        }
        int fewest = similar.Count == 0 ? 0 : similar.Min(found => found.Changes);
        return [.. similar.Where(found => found.Changes == fewest).Select(found => found.Name).Order(StringComparer.Ordinal).Take(3)];
    }

    private static bool IsBeginning(string word, string name) =>
        word.TrimStart('-').Length >= 3 && name.StartsWith(word, StringComparison.OrdinalIgnoreCase);
}
