using System.CommandLine;
using StreamHouse.Cli.Shell;

namespace StreamHouse.Cli.Completion;

/// <summary><c>streamctl completion</c>: prints a script that completes command lines in a shell.</summary>
internal static class CompletionCommand
{
    /// <summary>The first argument with which the scripts call streamctl. The words of the command line follow after <c>--</c>.</summary>
    public const string Request = "complete";

    public static Command Build(Terminal terminal)
    {
        string[] shells = [.. CompletionScripts.All.Keys];
        Argument<string> shell = new("SHELL") { Description = string.Join(", ", shells), HelpName = string.Join('|', shells) };
        shell.Validators.Add(result =>
        {
            if (result.Tokens is [{ } token] && !CompletionScripts.All.ContainsKey(token.Value))
            {
                result.AddError($"'{token.Value}' is not one of the shells {string.Join(", ", shells)}.");
            }
        });
        HelpfulCommand command = new(
            "completion",
            "Prints a script that completes commands, options, topics and groups with the Tab key",
            "source <(streamctl completion bash)",
            "source <(streamctl completion zsh)",
            "streamctl completion fish | source",
            "streamctl completion pwsh | Out-String | Invoke-Expression")
        {
            shell,
        };
        command.SetAction(parse => Output.Text(terminal, CompletionScripts.All[parse.GetValue(shell)!]));
        return command;
    }

    /// <summary>Answers a request of a script: one candidate per line, with its description after a tab.</summary>
    /// <param name="root">All commands.</param>
    /// <param name="words">The words after <c>streamctl</c>. The last one is to be completed, and may be empty.</param>
    /// <param name="terminal">Receives the candidates.</param>
    /// <param name="ct">Cancels the requests to the server.</param>
    public static async Task AnswerAsync(RootCommand root, IReadOnlyList<string> words, Terminal terminal, CancellationToken ct)
    {
        Completer completer = new(root, terminal);
        foreach (Candidate candidate in await completer.FindAsync(words, ct))
        {
            Output.Text(terminal, $"{candidate.Text}\t{candidate.Description}\n");
        }
    }
}
