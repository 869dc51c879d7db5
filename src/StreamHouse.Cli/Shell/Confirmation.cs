using System.CommandLine;
using System.Text;
using StreamHouse.PlainText;

namespace StreamHouse.Cli.Shell;

/// <summary>Says what a command is about to delete, and asks a person first. A script is not asked.</summary>
internal sealed class Confirmation(Terminal terminal)
{
    // A template replaces the terminal's output later.
    private readonly Stream _screen = terminal.Output;

    public Option<bool> Yes { get; } = new("--yes", "-y") { Description = "Do not ask before records are deleted" };

    public bool CanAsk => terminal.IsInputInteractive && (terminal.IsErrorInteractive || terminal.IsOutputInteractive);

    /// <summary>Returns the most records that the step may affect: those that a person has seen. Null for a script, and with <c>--yes</c>.</summary>
    public long? LimitTo(ParseResult parse, long? previewed) => CanAsk && !parse.GetValue(Yes) ? previewed : null;

    /// <param name="parse">The command line.</param>
    /// <param name="loss">What is deleted. Null if nothing is.</param>
    /// <exception cref="CommandException">The person has not agreed.</exception>
    public async Task AskAsync(ParseResult parse, string? loss, CancellationToken ct)
    {
        if (loss is null)
        {
            return;
        }
        terminal.Error.WriteLine(loss);
        if (!CanAsk || parse.GetValue(Yes))
        {
            return;
        }
        const string Question = "Continue? [y/N] ";
        if (terminal.IsErrorInteractive)
        {
            terminal.Error.Write(Question);
        }
        else
        {
            await _screen.WriteAsync(Encoding.UTF8.GetBytes($"{ForeignText.Printable(loss)} {Question}"), ct);
        }
        if ((await terminal.Answers.ReadTextAsync(ct))?.Trim().ToLowerInvariant() is not ("y" or "yes"))
        {
            throw new CommandException(ExitCode.Failure, "Nothing was changed.");
        }
    }
}
