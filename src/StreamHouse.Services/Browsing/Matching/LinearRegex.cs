using System.Text.RegularExpressions;

namespace StreamHouse.Services.Browsing.Matching;

/// <summary>Builds regular expressions whose time grows only linearly with the text.</summary>
internal static class LinearRegex
{
    /// <exception cref="FormatException">The pattern is invalid, or needs backtracking.</exception>
    public static Regex Create(string pattern)
    {
        try
        {
            return new Regex(pattern, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant, TimeSpan.FromSeconds(10));
        }
        catch (ArgumentException e)
        {
            throw new FormatException(e.Message, e);
        }
        catch (NotSupportedException e)
        {
            throw new FormatException("Backreferences, lookarounds, atomic groups and very large repetitions are not supported.", e);
        }
    }
}
