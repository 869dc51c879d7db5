using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.Recovery;

/// <summary>What <c>topic list</c> and <c>topic delete</c> say about the records that outlive a topic.</summary>
internal static class DeletedTopics
{
    public static void Write(Terminal terminal, OutputFormat format, IEnumerable<DeletedTopicInfo> topics)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, topics);
            return;
        }
        Output.Table(
            terminal, ["NAME", "ID", "DELETED", "KEPT AT LEAST UNTIL"],
            topics.Select(t => new[] { t.Name, $"{t.Id}", TimeText.WithAge(t.DeletedAt, terminal.Clock), TimeText.Format(t.KeptUntil) }));
    }

    /// <summary>Names the topics that keep records of one that is about to be deleted.</summary>
    public static async Task NameBranchesAsync(StreamHouseClient client, string topic, Terminal terminal, CancellationToken ct)
    {
        if (await RecoveryAdmin.TryListAsync(token => client.Recovery.ListBranchesAsync(topic, token), ct) is [_, ..] branches)
        {
            terminal.Error.WriteLine($"The records that {topic} shares with {string.Join(", ", branches)} stay there.");
        }
    }

    public static async Task OfferUndeleteAsync(StreamHouseClient client, IReadOnlyList<string> deleted, Terminal terminal, CancellationToken ct)
    {
        if (deleted.Count > 0
            && (await RecoveryAdmin.TryListAsync(client.Recovery.ListDeletedTopicsAsync, ct)).FirstOrDefault(t => t.Name == deleted[0]) is { } kept)
        {
            terminal.Error.WriteLine(
                $"To undo this within {TimeText.FormatDuration(kept.KeptUntil - kept.DeletedAt)}: "
                + $"streamctl topic undelete {(deleted is [_] ? kept.Name : "TOPIC")}");
        }
    }
}
