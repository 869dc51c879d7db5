using System.Text.RegularExpressions;
using StreamHouse.Contracts;

namespace StreamHouse.Broker.Mirroring.Mirrors;

/// <summary>A regular expression that must match a whole name, in linear time.</summary>
public static class NamePattern
{
    /// <summary>Matches every name.</summary>
    public const string All = ".*";

    private const int LengthMax = 2000;
    private const RegexOptions Options = RegexOptions.NonBacktracking | RegexOptions.CultureInvariant | RegexOptions.Singleline;

    /// <summary>Returns the test. The empty pattern matches nothing.</summary>
    /// <exception cref="BrokerException">The pattern is invalid.</exception>
    public static Func<string, bool> Compile(string pattern)
    {
        if (pattern is "" or All)
        {
            return _ => pattern == All;
        }
        try
        {
            // The first one refuses brackets that would close the group of the second.
            _ = pattern.Length <= LengthMax ? new Regex(pattern) : throw new ArgumentException($"It has more than {LengthMax} characters.");
            return new Regex($@"\A(?:{pattern})\z", Options).IsMatch;
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            throw new BrokerException(
                BrokerErrorCode.InvalidRequest,
                $"A pattern is a regular expression for whole names, such as 'orders.*'. {Following.Follower.Shorten(e.Message)}");
        }
    }

    /// <summary>Returns the names in a pattern such as <c>billing|audit</c>. Null if it is more than a list.</summary>
    public static string[]? ListNames(string pattern)
    {
        string[] names = pattern.Split('|');
        bool isList = names.All(n => n.Length > 0 && n.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.'));
        return isList ? names : null;
    }
}
