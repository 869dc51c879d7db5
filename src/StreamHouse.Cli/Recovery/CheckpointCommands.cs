using System.CommandLine;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Cli.Recovery;

/// <summary><c>streamctl checkpoint</c>.</summary>
internal static class CheckpointCommands
{
    public static Command Build(GlobalOptions globals, Terminal terminal) =>
        new HelpfulCommand("checkpoint", "Lists and creates the checkpoints that topics can go back to") { List(globals, terminal), Create(globals, terminal) };

    private static HelpfulCommand List(GlobalOptions globals, Terminal terminal)
    {
        SharedOptions options = new(terminal);
        HelpfulCommand command = new("list", "Lists the checkpoints, oldest first", "streamctl checkpoint list") { options.Format };
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            CheckpointsInfo list = await client.Recovery.ListCheckpointsAsync(ct);
            if (options.IsJson(parse))
            {
                Output.Json(terminal, list.Checkpoints);
            }
            else
            {
                Output.Table(
                    terminal, ["TIME", ">ROWS", ">SIZE"],
                    list.Checkpoints.Select(c => new[] { TimeText.WithAge(c.TakenAt, terminal.Clock), $"{c.Rows}", ByteText.Format(c.Bytes) }));
            }
            terminal.Error.WriteLine(list.Problem ?? $"Each stays for {TimeText.FormatDuration(list.Window)} after the next one (Recovery:Window).");
            terminal.Error.WriteLine(
                list.BackupAt is { } at ? $"The newest backup is from {TimeText.WithAge(at, terminal.Clock)}." : "There is no backup yet.");
            return ExitCode.Success;
        });
        return command;
    }

    private static HelpfulCommand Create(GlobalOptions globals, Terminal terminal)
    {
        SharedOptions options = new(terminal);
        HelpfulCommand command = new("create", "Writes a checkpoint now, such as before a risky change", "streamctl checkpoint create")
        {
            options.DryRun, options.Format,
        };
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenPatientlyAsync(parse, globals, ct);
            CheckpointInfo? created = parse.GetValue(options.DryRun) ? null : await client.Recovery.CreateCheckpointAsync(ct);
            if (created is null)
            {
                await client.Recovery.Caller.CallOnceAsync(RecoveryService.CreateCheckpoint, new CreateCheckpointRequest { DryRun = true }, ct);
            }
            if (options.IsJson(parse))
            {
                Output.Json(terminal, JsonOutput.Join(created, new { Executed = created is not null }));
            }
            else
            {
                Output.Line(terminal, created is null ? "Can create a checkpoint." : $"Created the checkpoint of {TimeText.Format(created.TakenAt)}.");
            }
            return ExitCode.Success;
        });
        return command;
    }
}
