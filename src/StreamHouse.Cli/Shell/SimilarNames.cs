using System.CommandLine;
using System.CommandLine.Parsing;
using StreamHouse.Client;

namespace StreamHouse.Cli.Shell;

/// <summary>After an unknown topic or group, suggests an existing one with a similar name.</summary>
internal static class SimilarNames
{
    /// <summary>Returns a question such as <c>"Did you mean 'orders'?"</c>, or null.</summary>
    public static async Task<string?> FindAsync(Exception failure, ParseResult parse, Terminal terminal, CancellationToken ct)
    {
        string? kind = (failure as StreamHouseException)?.Code switch
        {
            StreamHouseErrorCode.UnknownTopic => "TOPIC",
            StreamHouseErrorCode.GroupNotFound => "GROUP",
            _ => null,
        };
        if (kind is null)
        {
            return null;
        }
        List<string> names = kind == "TOPIC"
            ? await ServerNames.TopicsAsync(parse, terminal, "", ct) : await ServerNames.GroupsAsync(parse, terminal, "", ct);
        string? wrong = Given(parse, kind).FirstOrDefault(name => !names.Contains(name));
        return wrong is null ? null : Typos.Question(wrong, names);
    }

    /// <summary>Returns the names on the command line, as arguments or values of options.</summary>
    private static IEnumerable<string> Given(ParseResult parse, string kind) => parse.CommandResult.Children
        .Where(child => child switch
        {
            ArgumentResult argument => argument.Argument.Name == kind,
            OptionResult option => option.Option.HelpName?.StartsWith(kind, StringComparison.Ordinal) == true,
            _ => false,
        })
        .SelectMany(child => child.Tokens)
        .Select(token => token.Value.Split(':')[0]);
}
