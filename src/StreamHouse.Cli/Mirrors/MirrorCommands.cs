using System.CommandLine;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.Mirrors;

/// <summary><c>streamctl mirror</c>, with its commands that only call the server and write the result.</summary>
internal static class MirrorCommands
{
    public static Command Build(GlobalOptions globals, Terminal terminal) =>
        new HelpfulCommand("mirror", "Copies topics of other clusters with the same offsets, and fails over to them")
        {
            new NewMirrorCommands(globals, terminal).Create(),
            Status(globals, terminal),
            Pause(globals, terminal),
            Resume(globals, terminal),
            Limit(globals, terminal),
            new PromoteCommand(globals, terminal).Build(),
            new NewMirrorCommands(globals, terminal).FailBack(),
            Reset(globals, terminal),
            new DeleteMirrorCommand(globals, terminal).Build(),
        };

    private static HelpfulCommand Status(GlobalOptions globals, Terminal terminal)
    {
        Argument<string?> topic = new("TOPIC")
        {
            Description = "A mirror or an active-active topic, whose partitions are shown too",
            Arity = ArgumentArity.ZeroOrOne,
        };
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "status", "Shows links, mirrors and active-active topics, with their lag", "streamctl mirror status", "streamctl mirror status orders")
        {
            topic, output,
        };
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            string? name = parse.GetValue(topic);
            MirrorsInfo found = await (name is null ? client.Mirrors.ListAsync(ct) : client.Mirrors.DescribeAsync(name, ct));
            if (parse.GetValue(output) == OutputFormat.Json)
            {
                Output.Json(terminal, found);
            }
            else if (name is null)
            {
                MirrorOutput.WriteList(terminal, found);
            }
            else
            {
                MirrorOutput.WriteDetails(terminal, found);
            }
            return ExitCode.Success;
        });
        return command;
    }

    private static HelpfulCommand Pause(GlobalOptions globals, Terminal terminal) => WithChange(
        new("pause", "Stops copying records, settings and group offsets", "streamctl mirror pause orders", "streamctl mirror pause --pattern '.*'"),
        globals, terminal, async (mirrors, topic, _, ct) => new MirrorResult(await mirrors.PauseAsync(topic, ct), $"Paused mirror {topic}."));

    private static HelpfulCommand Resume(GlobalOptions globals, Terminal terminal) => WithChange(
        new("resume", "Ends a pause, and lets failed partitions try again", "streamctl mirror resume orders"),
        globals, terminal, async (mirrors, topic, _, ct) =>
        {
            MirrorInfo mirror = await mirrors.ResumeAsync(topic, ct);
            return new MirrorResult(mirror, mirror.State is MirroringState.Behind or MirroringState.Diverged
                ? $"Resumed mirror {topic}. If it stays {mirror.State.ToString().ToLowerInvariant()}, run 'streamctl mirror reset {topic}'."
                : $"Resumed mirror {topic}.");
        });

    private static HelpfulCommand Limit(GlobalOptions globals, Terminal terminal)
    {
        Option<long> rate = NewMirrorCommands.Rate();
        rate.Required = true;
        HelpfulCommand command = new(
            "limit", "Limits the bytes that a mirror copies per second",
            "streamctl mirror limit orders --bytes-per-second 10MB", "streamctl mirror limit orders --bytes-per-second 0")
        {
            rate,
        };
        return WithChange(command, globals, terminal, async (mirrors, topic, parse, ct) =>
        {
            MirrorInfo mirror = await mirrors.LimitAsync(topic, parse.GetValue(rate), ct);
            return new MirrorResult(
                mirror, mirror.BytesPerSecond == 0 ? $"Mirror {topic} has no limit." : $"Limited mirror {topic} to {MirrorOutput.LimitOf(mirror)}.");
        });
    }

    private static HelpfulCommand Reset(GlobalOptions globals, Terminal terminal) => WithChange(
        new("reset", "Copies the source again, and keeps the former copy as a branch", "streamctl mirror reset orders"), globals, terminal,
        async (mirrors, topic, _, ct) =>
        {
            MirrorRestartInfo reset = await mirrors.ResetAsync(topic, ct);
            MirrorOutput.WriteWarnings(terminal, reset.Mirror);
            string kept = reset.Branch is null ? "" : $" The topic {reset.Branch} keeps the former copy.";
            return new MirrorResult(reset, $"Mirror {topic} copies its source again.{kept}");
        });

    private static HelpfulCommand WithChange(
        HelpfulCommand command, GlobalOptions globals, Terminal terminal,
        Func<MirrorAdmin, string, ParseResult, CancellationToken, Task<MirrorResult>> change)
    {
        MirrorSelection selection = new(command);
        Option<OutputFormat> output = Output.Option();
        command.Add(output);
        command.SetAction(async (parse, ct) =>
        {
            // A reset waits for a checkpoint.
            await using StreamHouseClient client =
                await (command.Name == "reset" ? Session.OpenPatientlyAsync(parse, globals, ct) : Session.OpenAsync(parse, globals, ct));
            MirrorResults results = new(terminal, command.Name, parse.GetValue(output), selection.PatternOf(parse) is not null);
            foreach (string topic in await selection.FindAsync(client, parse, mirror => mirror.State != MirroringState.Promoted, ct))
            {
                await results.TryAsync(topic, async () => results.Add(await change(client.Mirrors, topic, parse, ct)));
            }
            return results.Finish();
        });
        return command;
    }
}
