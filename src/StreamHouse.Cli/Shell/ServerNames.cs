using System.CommandLine;
using StreamHouse.Client;
using StreamHouse.PlainText;

namespace StreamHouse.Cli.Shell;

/// <summary>Asks a server for the names of its topics, groups and nodes, to suggest them. Gives up soon, and never fails.</summary>
internal static class ServerNames
{
    private const int NamesMax = 1000;

    /// <summary>The groups that have a queue of a topic, or of any topic.</summary>
    public static Task<List<string>> QueueGroupsAsync(
        ParseResult parse, Terminal terminal, string? topic, string prefix, CancellationToken ct) => AskAsync(
        parse, terminal, async (client, limit) => (await client.Queues.ListAsync(topic, ct: limit)).Select(queue => queue.Group).Distinct()
            .Where(name => name.StartsWith(prefix, StringComparison.Ordinal) && name.All(IsSafeInShell)).Take(NamesMax).ToList(), ct);

    /// <summary>Returns topics whose names start with a text, at most 1,000.</summary>
    public static Task<List<string>> TopicsAsync(
        ParseResult parse, Terminal terminal, string prefix, CancellationToken ct) => AskAsync(parse, terminal, async (client, limit) =>
    {
        List<string> names = [];
        await foreach (TopicInfo topic in client.Admin.ListTopicsAsync(prefix, limit))
        {
            names.Add(topic.Name);
            if (names.Count == NamesMax)
            {
                break;
            }
        }
        return names;
    }, ct);

    /// <summary>Returns groups whose names start with a text, at most 1,000.</summary>
    public static Task<List<string>> GroupsAsync(
        ParseResult parse, Terminal terminal, string prefix, CancellationToken ct) => AskAsync(parse, terminal, async (client, limit) =>
        (await client.Admin.ListConsumerGroupsAsync(limit)).Select(group => group.Group)
            .Where(name => name.StartsWith(prefix, StringComparison.Ordinal)).Take(NamesMax).ToList(), ct);

    /// <summary>Returns the nodes whose names start with a text, without those that have left.</summary>
    public static Task<List<string>> NodesAsync(
        ParseResult parse, Terminal terminal, string prefix, CancellationToken ct) => AskAsync(parse, terminal, async (client, limit) =>
        (await client.Nodes.ListAsync(limit)).Nodes.Where(node => node.State != NodeState.Left).Select(node => node.Name)
            .Where(name => name.StartsWith(prefix, StringComparison.Ordinal) && ForeignText.Printable(name) == name).ToList(), ct);

    /// <summary>Returns the mirrors whose names start with a text, at most 1,000.</summary>
    public static Task<List<string>> MirrorsAsync(
        ParseResult parse, Terminal terminal, string prefix, CancellationToken ct) => AskAsync(parse, terminal, async (client, limit) =>
        (await client.Mirrors.ListAsync(limit)).Mirrors.Select(mirror => mirror.Topic)
            .Where(name => name.StartsWith(prefix, StringComparison.Ordinal)).Take(NamesMax).ToList(), ct);

    /// <summary>Returns the links whose names start with a text.</summary>
    public static Task<List<string>> LinksAsync(
        ParseResult parse, Terminal terminal, string prefix, CancellationToken ct) => AskAsync(parse, terminal, async (client, limit) =>
        (await client.Mirrors.ListAsync(limit)).Links.Select(link => link.Name)
            .Where(name => name.StartsWith(prefix, StringComparison.Ordinal) && ForeignText.Printable(name) == name).ToList(), ct);

    /// <summary>Returns subjects whose names start with a text, at most 1,000.</summary>
    public static Task<List<string>> SubjectsAsync(
        ParseResult parse, Terminal terminal, string prefix, CancellationToken ct) => AskAsync(parse, terminal, async (client, limit) =>
        (await client.Schemas.GetSubjectsAsync(new SubjectQuery { Contains = prefix }, limit)).Subjects.Select(subject => subject.Name)
            .Where(name => name.StartsWith(prefix, StringComparison.Ordinal) && name.All(IsSafeInShell)).ToList(), ct);

    // Any user who may register chooses the name, and a shell inserts it without quotes.
    private static bool IsSafeInShell(char c) => char.IsLetterOrDigit(c) || c is '.' or '_' or '-' or '/';

    private static async Task<List<string>> AskAsync(
        ParseResult parse, Terminal terminal, Func<StreamHouseClient, CancellationToken, Task<List<string>>> ask, CancellationToken ct) =>
        await SideQuestion.AskAsync<List<string>>(parse, terminal, ask!, ct) ?? [];
}
