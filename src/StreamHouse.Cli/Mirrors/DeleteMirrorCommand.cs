using System.CommandLine;
using StreamHouse.Cli.Recovery;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Client.Topics;

namespace StreamHouse.Cli.Mirrors;

/// <summary><c>streamctl mirror delete</c>.</summary>
internal sealed class DeleteMirrorCommand(GlobalOptions globals, Terminal terminal)
{
    private readonly Option<bool> _ifExists = new("--if-exists") { Description = "Succeed even if there is no such mirror" };
    private readonly Option<bool> _keep = new("--keep-mirrors") { Description = "Delete only the stored pattern with the text of --pattern" };
    private readonly Option<OutputFormat> _output = Output.Option();
    private readonly Confirmation _confirmation = new(terminal);

    public HelpfulCommand Build()
    {
        HelpfulCommand command = new(
            "delete", "Deletes mirrors with their topics, and a stored pattern with the text of --pattern. Promoted topics stay",
            "streamctl mirror delete orders", "streamctl mirror delete --pattern 'shop[.].*' --keep-mirrors")
        {
            _keep, _ifExists, _confirmation.Yes, _output,
        };
        MirrorSelection selection = new(command);
        command.Check(parse => parse.GetValue(_keep) && selection.PatternOf(parse) is null, "--keep-mirrors needs --pattern.");
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenPatientlyAsync(parse, globals, ct);
            (List<MirrorPatternInfo> patterns, List<MirrorInfo> mirrors) = await FindAsync(client, selection, parse, ct);
            await _confirmation.AskAsync(parse, await DescribeLossAsync(client, mirrors, ct), ct);
            MirrorResults results = new(terminal, "delete", parse.GetValue(_output), selection.PatternOf(parse) is not null);

            // The pattern goes first, so that it adds no mirror meanwhile.
            foreach (MirrorPatternInfo pattern in patterns)
            {
                await client.Mirrors.DeletePatternAsync(pattern.Pattern, pattern.Link, ct);
                results.Add(new MirrorResult(new { pattern.Pattern, pattern.Link }, $"Deleted pattern {pattern.Pattern} of {pattern.Link}."));
            }
            foreach (string topic in mirrors.Select(mirror => mirror.Topic))
            {
                await results.TryAsync(topic, async () => results.Add(ResultOf(topic, await client.Mirrors.DeleteAsync(topic, ct))));
            }
            if (mirrors.Count == 0 && selection.TopicOf(parse) is { } absent)
            {
                results.Add(new MirrorResult(JsonOf(absent, isTopicDeleted: false), $"There is no mirror {absent}."));
            }
            return results.Finish();
        });
        return command;
    }

    private static object JsonOf(string topic, bool isTopicDeleted) => new { Topic = topic, TopicDeleted = isTopicDeleted };

    private static MirrorResult ResultOf(string topic, bool isTopicDeleted) => new(
        JsonOf(topic, isTopicDeleted),
        isTopicDeleted ? $"Deleted mirror {topic} with its topic."
            : $"Topic {topic} stays, and no longer watches its former source. That one can no longer fail back to it.");

    private async Task<(List<MirrorPatternInfo>, List<MirrorInfo>)> FindAsync(
        StreamHouseClient client, MirrorSelection selection, ParseResult parse, CancellationToken ct)
    {
        if (selection.TopicOf(parse) is { } topic)
        {
            try
            {
                return ([], [await client.Mirrors.GetAsync(topic, ct)]);
            }
            catch (StreamHouseException e) when (parse.GetValue(_ifExists)
                && e.Code is StreamHouseErrorCode.UnknownMirror or StreamHouseErrorCode.UnknownTopic)
            {
                return ([], []);
            }
        }
        MirrorsInfo all = await client.Mirrors.ListAsync(ct);
        List<MirrorPatternInfo> patterns = selection.PatternsIn(all, parse);
        List<MirrorInfo> mirrors = parse.GetValue(_keep) ? [] : selection.MatchesIn(all, parse);
        return patterns.Count + mirrors.Count > 0 || parse.GetValue(_ifExists) ? (patterns, mirrors)
            : parse.GetValue(_keep) ? throw new CommandException(
                ExitCode.NotFound, $"There is no pattern '{selection.PatternOf(parse)}'.", "List the patterns with 'streamctl mirror status'.")
            : throw selection.NoMatch(parse);
    }

    private async Task<string?> DescribeLossAsync(StreamHouseClient client, List<MirrorInfo> mirrors, CancellationToken ct)
    {
        List<string> losses = [];
        foreach (MirrorInfo mirror in mirrors.Where(mirror => mirror.State != MirroringState.Promoted))
        {
            await DeletedTopics.NameBranchesAsync(client, mirror.Topic, terminal, ct);
            if (await Losses.CountAsync(client.Admin, mirror.Topic, ct) is not 0 and var records)
            {
                losses.Add($"{Losses.Describe(records)} of {mirror.Topic}");
            }
        }
        return losses.Count > 0 ? $"This deletes {string.Join(", ", losses)} in this cluster." : null;
    }
}
