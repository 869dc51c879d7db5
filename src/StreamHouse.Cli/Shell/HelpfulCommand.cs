using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;

namespace StreamHouse.Cli.Shell;

/// <summary>A command with examples in its help, and with checks that run after all values are parsed.</summary>
internal sealed class HelpfulCommand(string name, string description, params string[] examples) : Command(name, description)
{
    private readonly List<(Func<ParseResult, bool> IsWrong, string Message)> _checks = [];

    /// <summary>Example command lines.</summary>
    public IReadOnlyList<string> Examples { get; } = examples;

    /// <summary>
    /// Adds a check of one or more values. It may read any value, because it runs only if all of them could be parsed. A validator of
    /// System.CommandLine runs earlier and would throw on a value that cannot be parsed.
    /// </summary>
    /// <param name="isWrong">Returns true if the values are wrong.</param>
    /// <param name="message">The error message.</param>
    public void Check(Func<ParseResult, bool> isWrong, string message) => _checks.Add((isWrong, message));

    /// <summary>Runs the checks and returns the messages of those that failed.</summary>
    public List<string> FindMistakes(ParseResult parse) => [.. _checks.Where(check => check.IsWrong(parse)).Select(check => check.Message)];
}

/// <summary>Adds the command's examples to the standard help. The help of the root command also lists exit codes and environment variables.</summary>
internal sealed class HelpWithExamples(HelpAction usual) : SynchronousCommandLineAction
{
    private const string RootText = """
        Examples:
          streamctl topic create orders --partitions 3
          streamctl produce orders 'hello' 'world'
          cat events.log | streamctl produce orders --key-separator :
          streamctl consume orders
          streamctl consume orders --from-end --output json
          streamctl offsets orders --group billing
          streamctl group lag billing
          streamctl bench produce orders --count 1000000 --size 100
          streamctl segment dump orders --partition 0 --offset 4711
          streamctl wal verify ./data

        Environment:
          STREAMHOUSE_ADDR      address of the server if --addr is not given
          STREAMHOUSE_USER      the user to log in as
          STREAMHOUSE_PASSWORD  the user's password
          STREAMHOUSE_TOKEN     a token to log in with instead
          STREAMHOUSE_CONTEXT   a stored address and login, see 'streamctl context'

        Exit codes:
          0    success
          1    failure; the message names the cause
          2    the command line is wrong, or a name or setting in it is invalid
          3    the topic, partition, offset, group, node or file does not exist
          4    the server cannot be reached, or is shutting down
          5    stored data is damaged
          6    the thing to create already exists
          7    the login was refused, or the user lacks a right
          8    health: degraded
          9    health: unavailable
          130  interrupted (Ctrl+C)
          143  terminated (SIGTERM)

        Results go to standard output, messages and progress to standard error.
        """;

    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        int code = usual.Invoke(parseResult);
        TextWriter output = parseResult.InvocationConfiguration.Output;
        if (parseResult.CommandResult.Command is RootCommand)
        {
            output.WriteLine(RootText);
        }
        else if (parseResult.CommandResult.Command is HelpfulCommand { Examples.Count: > 0 } command)
        {
            output.WriteLine("Examples:");
            foreach (string example in command.Examples)
            {
                output.WriteLine($"  {example}");
            }
        }
        return code;
    }
}
