using System.CommandLine;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.PlainText;

namespace StreamHouse.Cli.Nodes;

/// <summary><c>streamctl node check</c>.</summary>
internal static class CheckCommand
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    public static Command Build(GlobalOptions globals, Terminal terminal)
    {
        Argument<string> name = new("NODE") { Description = "The node's agent id" };
        Option<bool> restart = new("--restart") { Description = "Ask only whether it may stop, because it returns with its folder" };
        Option<bool> wait = new("--wait") { Description = "Wait for a yes, or for --timeout if given" };
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "check",
            "Says whether a node may stop, or be wiped, now. It counts voters, replicas and copies. Exits with 0 for yes, and 1 for no",
            "streamctl node check node-2",
            "streamctl node check node-2 --restart --wait --timeout 30m")
        {
            name, restart, wait, output,
        };
        command.Check(parse => parse.GetValue(name) is "", "The name of a node is empty.");
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            (long began, TimeSpan? limit) = (terminal.Clock.GetTimestamp(), parse.GetValue(wait) ? parse.GetValue(globals.Timeout) : TimeSpan.Zero);
            for (string? said = null; ; await Task.Delay(PollInterval, terminal.Clock, ct))
            {
                NodeCheck check = await client.Nodes.CheckAsync(parse.GetValue(name)!, ct);
                bool isYes = parse.GetValue(restart) ? check.MayStop : check.MayWipe;
                bool isHopeless = check.MayStop && check.Obstacles.Any(o => !o.WaitHelps);
                if (isYes || isHopeless || terminal.Clock.GetElapsedTime(began) >= limit)
                {
                    Write(terminal, parse.GetValue(output), check);
                    return isYes ? ExitCode.Success : ExitCode.Failure;
                }
                string line = ForeignText.Printable(string.Join(' ', check.Obstacles.Where(o => o.WaitHelps).Select(o => o.Detail)));
                if (line != said)
                {
                    said = line;
                    terminal.Error.WriteLine(line);
                }
            }
        });
        return command;
    }

    private static void Write(Terminal terminal, OutputFormat format, NodeCheck check)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, check);
            return;
        }
        string verdict = check.MayWipe ? "may stop, or be wiped, now."
            : check.MayStop ? "may stop now, but it must return with its folder. Do not wipe it."
            : "must not stop now.";
        IEnumerable<string> lines = check.Obstacles.Select(o => $"  {o.Kind}: {o.Detail}").Prepend($"{check.Name} {verdict}");
        Output.Text(terminal, string.Concat(lines.Select(line => $"{ForeignText.Printable(line)}\n")));
    }
}
