using System.CommandLine;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.Security;

/// <summary>Runs the commands that manage users, ACLs and quotas.</summary>
internal static class SecurityActions
{
    /// <summary>Sets an action that gets a connected client.</summary>
    public static HelpfulCommand Does(
        this HelpfulCommand command, GlobalOptions globals, Func<ParseResult, SecurityAdmin, CancellationToken, Task> action)
    {
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            await action(parse, client.Security, ct);
            return ExitCode.Success;
        });
        return command;
    }
}
