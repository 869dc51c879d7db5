using System.CommandLine;
using System.Text.RegularExpressions;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.Mirrors;

/// <summary>The mirrors that a command changes: one by its name, or all whose names in this cluster match a pattern.</summary>
internal sealed class MirrorSelection
{
    private const RegexOptions Linear = RegexOptions.NonBacktracking | RegexOptions.CultureInvariant;

    private readonly Argument<string?> _topic = new("MIRROR") { Description = "The mirror's topic", Arity = ArgumentArity.ZeroOrOne };

    private readonly Option<string?> _pattern = new("--pattern")
    {
        Description = "Instead of one mirror, all whose whole name matches this regular expression",
        HelpName = "REGEX",
    };

    private readonly Option<string?> _link = new("--link") { Description = "With --pattern: only the mirrors of this link", HelpName = "LINK" };

    /// <summary>Adds the argument and the options to a command.</summary>
    public MirrorSelection(HelpfulCommand command)
    {
        command.Add(_topic);
        command.Add(_pattern);
        command.Add(_link);
        command.Check(parse => TopicOf(parse) is null == PatternOf(parse) is null, "Name one mirror, or pass --pattern.");
        command.Check(parse => parse.GetValue(_link) is not null && PatternOf(parse) is null, "--link needs --pattern.");
    }

    public string? TopicOf(ParseResult parse) => parse.GetValue(_topic);

    public string? PatternOf(ParseResult parse) => parse.GetValue(_pattern);

    /// <summary>Returns the names of the chosen mirrors.</summary>
    /// <param name="fits">Chooses among the matches of a pattern those whose state allows the change.</param>
    /// <exception cref="CommandException">The pattern is invalid, or chooses nothing.</exception>
    public async Task<List<string>> FindAsync(StreamHouseClient client, ParseResult parse, Func<MirrorInfo, bool> fits, CancellationToken ct)
    {
        if (TopicOf(parse) is { } topic)
        {
            return [topic];
        }
        List<MirrorInfo> matches = MatchesIn(await client.Mirrors.ListAsync(ct), parse);
        List<string> names = [.. matches.Where(fits).Select(mirror => mirror.Topic)];
        return names.Count > 0 ? names : throw NoMatch(parse, matches.Count > 0 ? " in a state that allows this" : "");
    }

    /// <exception cref="CommandException">The pattern is invalid.</exception>
    public List<MirrorInfo> MatchesIn(MirrorsInfo all, ParseResult parse)
    {
        Regex whole = Compile(PatternOf(parse)!);
        return [.. all.Mirrors.Where(mirror => IsChosenLink(mirror.Link, parse) && whole.IsMatch(mirror.Topic))];
    }

    /// <summary>Returns the stored patterns that have exactly the text of <c>--pattern</c>.</summary>
    public List<MirrorPatternInfo> PatternsIn(MirrorsInfo all, ParseResult parse) =>
        [.. all.Patterns.Where(stored => IsChosenLink(stored.Link, parse) && stored.Pattern == PatternOf(parse))];

    public CommandException NoMatch(ParseResult parse, string condition = "") =>
        new(ExitCode.NotFound, $"No mirror{condition} matches '{PatternOf(parse)}'.", "List the mirrors with 'streamctl mirror status'.");

    private static Regex Compile(string pattern)
    {
        try
        {
            // Parse it alone first. Otherwise 'a)|(b' would close the group around it, and match parts of names.
            _ = new Regex(pattern, Linear);
            return new Regex($@"\A(?:{pattern})\z", Linear);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            throw new CommandException(ExitCode.Usage, $"--pattern: {e.Message}");
        }
    }

    private bool IsChosenLink(string link, ParseResult parse) => link.Equals(parse.GetValue(_link) ?? link, StringComparison.OrdinalIgnoreCase);
}
