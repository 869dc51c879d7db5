using System.CommandLine;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.PlainText;

namespace StreamHouse.Cli.Mirrors;

/// <summary><c>streamctl mirror promote</c>.</summary>
internal sealed class PromoteCommand(GlobalOptions globals, Terminal terminal)
{
    private static readonly TimeSpan DefaultWait = TimeSpan.FromMinutes(5);

    private readonly Option<bool> _force = new("--force") { Description = "Do not wait for the source. Records that were not copied are lost" };
    private readonly Option<bool> _cancel = new("--cancel") { Description = "End a promotion that still waits, and remove the source's seal" };
    private readonly Option<OutputFormat> _output = Output.Option();
    private readonly Confirmation _confirmation = new(terminal);

    public HelpfulCommand Build()
    {
        HelpfulCommand command = new(
            "promote", "Makes a mirror writable. It seals the source, and waits for its last records: 5 minutes, or --timeout",
            "streamctl mirror promote orders", "streamctl mirror promote --pattern '.*' --force", "streamctl mirror promote orders --cancel")
        {
            _force, _cancel, _confirmation.Yes, _output,
        };
        MirrorSelection selection = new(command);
        command.Check(parse => parse.GetValue(_force) && parse.GetValue(_cancel), "Pass --force or --cancel, not both.");
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await OpenAsync(parse, ct);
            bool cancels = parse.GetValue(_cancel);
            MirrorResults results = new(
                terminal, cancels ? "cancel the promotion of" : "promote", parse.GetValue(_output), selection.PatternOf(parse) is not null);
            List<string> topics = await selection.FindAsync(
                client, parse, mirror => !cancels || mirror.State == MirroringState.Promoting || mirror.HasStopped, ct);
            await (cancels ? CancelAsync(client.Mirrors, topics, results, ct) : PromoteAsync(client.Mirrors, topics, results, parse, ct));
            return results.Finish();
        });
        return command;
    }

    private static async Task CancelAsync(MirrorAdmin mirrors, List<string> topics, MirrorResults results, CancellationToken ct)
    {
        foreach (string topic in topics)
        {
            await results.TryAsync(topic, async () => results.Add(new MirrorResult(
                await mirrors.CancelPromotionAsync(topic, ct),
                $"Cancelled the promotion of {topic}. If it has sealed the source, the servers remove that seal.")));
        }
    }

    private static string HowToGoOn(string topic, bool isForced) => isForced
        ? $"The promotion goes on. Follow it with 'streamctl mirror status {topic}'."
        : $"The promotion goes on. Repeat this command to wait again, or end it with 'streamctl mirror promote {topic} --cancel'.";

    // --timeout limits the wait. A short one must not cut off the call that begins the promotion.
    private async Task<StreamHouseClient> OpenAsync(ParseResult parse, CancellationToken ct) => new(
        await Session.ProbeAsync(parse, globals, ct) with { CallTimeout = TimeSpan.FromMinutes(1) }, new OutageLog(terminal.Error));

    private async Task PromoteAsync(MirrorAdmin mirrors, List<string> topics, MirrorResults results, ParseResult parse, CancellationToken ct)
    {
        bool force = parse.GetValue(_force);
        string which = topics is [var only] ? only : Plural.Of(topics.Count, "mirror");
        await _confirmation.AskAsync(
            parse, force ? $"This forces the promotion of {which}. Records that were not copied stay at the source." : null, ct);

        // All begin first, so that the topics of one application are read-only at the same time.
        List<string> begun = [];
        foreach (string topic in topics)
        {
            if (await results.TryAsync(topic, () => mirrors.PromoteAsync(topic, force, ct)))
            {
                begun.Add(topic);
            }
        }
        TimeSpan wait = parse.GetValue(globals.Timeout) ?? DefaultWait;
        using CancellationTokenSource deadline = new(wait < TimeSpan.FromDays(30) ? wait : Timeout.InfiniteTimeSpan);
        bool hasForced = false;
        foreach (string topic in begun)
        {
            await results.TryAsync(topic, async () =>
            {
                MirrorInfo promoted = await WaitAsync(mirrors, topic, wait, deadline.Token, ct);
                hasForced |= promoted.IsForced;
                Write(promoted, results);
            });
        }
        if (hasForced)
        {
            terminal.Error.WriteLine("The known loss is a lower bound: the source may have taken more records. Transactions can be incomplete.");
        }
    }

    private async Task<MirrorInfo> WaitAsync(MirrorAdmin mirrors, string topic, TimeSpan wait, CancellationToken deadline, CancellationToken ct)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(deadline, ct);
        try
        {
            return await mirrors.WaitForPromotionAsync(
                topic, mirror => terminal.Error.WriteLine($"Promoting {topic}: {mirror.Problem}"), limit.Token);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            terminal.Error.WriteLine($"The promotion of {topic} goes on. See 'streamctl mirror status'.");
            throw;
        }
        catch (OperationCanceledException)
        {
            // An earlier mirror may have used up the time, while this one has finished.
            MirrorInfo last = await mirrors.GetAsync(topic, ct);
            return last.State == MirroringState.Promoted ? last : throw new CommandException(
                ExitCode.Failure, $"Mirror {topic} is not promoted after {Durations.Format((long)wait.TotalMilliseconds)}. {last.Problem}".TrimEnd(),
                HowToGoOn(topic, last.IsForced));
        }
        catch (StreamHouseException e) when (e.Code == StreamHouseErrorCode.InvalidRequest)
        {
            throw new CommandException(ExitCode.Failure, e.Message, $"If the source is still sealed: streamctl mirror promote {topic} --cancel");
        }
    }

    private void Write(MirrorInfo mirror, MirrorResults results)
    {
        string how = mirror.IsForced ? "by force" : mirror.Warnings.Count > 0 ? "with warnings" : "without loss";
        results.Add(new MirrorResult(mirror, $"Promoted {mirror.Topic} {how}. Producers can write to it."));
        MirrorOutput.WriteWarnings(terminal, mirror);
        if (mirror.IsForced && results.IsPlain)
        {
            Output.Table(
                terminal, [">PARTITION", ">PROMOTED AT", ">KNOWN LOSS"],
                mirror.Partitions.Select(p => new[] { $"{p.Partition}", $"{p.Offset}", MirrorOutput.IfKnown(p, p.StrayOffsets) }));
        }
    }
}
