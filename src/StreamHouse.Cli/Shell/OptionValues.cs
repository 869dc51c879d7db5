using System.CommandLine.Parsing;

namespace StreamHouse.Cli.Shell;

/// <summary>Connects parsers to the command line.</summary>
internal static class OptionValues
{
    /// <summary>Parses the value of an option. A <see cref="FormatException"/> becomes an error of usage.</summary>
    public static T Read<T>(this ArgumentResult result, Func<string, T> parse)
        where T : struct
    {
        try
        {
            return parse(result.Tokens[0].Value);
        }
        catch (FormatException e)
        {
            result.AddError(e.Message);
            return default;
        }
    }

    /// <summary>Parses a part of an argument while the command runs.</summary>
    public static T Read<T>(string name, Func<T> parse)
    {
        try
        {
            return parse();
        }
        catch (FormatException e)
        {
            throw new CommandException(ExitCode.Usage, $"{name}: {e.Message}");
        }
    }

    /// <summary>A shell passes <c>'\t'</c> as two characters.</summary>
    public static string? Separator(string? text) => text == @"\t" ? "\t" : text;
}
