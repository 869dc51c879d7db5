using StreamHouse.PlainText;

namespace StreamHouse.Contracts.Topics;

/// <summary>Finds the word that a misspelled one was probably meant to be.</summary>
public static class Spelling
{
    /// <summary>The word with the fewest differing characters, or null if even that one differs in more than a third of them.</summary>
    public static string? Nearest(string text, IEnumerable<string> words)
    {
        string? nearest = null;
        int fewest = (text.Length / 3) + 1;
        foreach (string word in words)
        {
            if (Math.Abs(word.Length - text.Length) < fewest && EditDistance.Between(text, word) is var distance && distance < fewest)
            {
                (nearest, fewest) = (word, distance);
            }
        }
        return nearest;
    }

    /// <summary>Returns a sentence, with a space before it, if only the capital letters of a refused value are wrong. Otherwise it is empty.</summary>
    /// <param name="value">The value. It can be a list with commas.</param>
    /// <param name="normalize">Returns null for a refused value.</param>
    /// <param name="choices">The accepted words, if some have capital letters.</param>
    public static string AdviseCase(string value, Func<string, string?> normalize, params IEnumerable<string> choices)
    {
        ArgumentNullException.ThrowIfNull(value);
        ArgumentNullException.ThrowIfNull(normalize);
        IEnumerable<string> words = TopicSetting.Items(value)
            .Select(word => choices.FirstOrDefault(choice => choice.Equals(word, StringComparison.OrdinalIgnoreCase)) ?? word.ToLowerInvariant());
        string recased = string.Join(',', words);
        bool differsInCase = !TopicSetting.Items(recased).SequenceEqual(TopicSetting.Items(value));
        return differsInCase && normalize(recased) is not null ? $" Capital letters matter: write '{recased}'." : "";
    }
}
