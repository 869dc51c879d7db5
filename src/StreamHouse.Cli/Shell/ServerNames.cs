using System.CommandLine;
using StreamHouse.Client;

namespace StreamHouse.Cli.Shell;

/// <summary>Asks a server for the names of its topics and groups, to suggest them. Gives up soon, and never fails.</summary>
internal static class ServerNames
{
    private const int NamesMax = 1000;
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(3);

    /// <summary>Returns topics whose names start with a text, at most 1,000.</summary>
    public static Task<List<string>> TopicsAsync(
        ParseResult parse, Terminal terminal, string prefix, CancellationToken ct) => AskAsync(parse, terminal, async (admin, limit) =>
    {
        List<string> names = [];
        await foreach (TopicInfo topic in admin.ListTopicsAsync(prefix, limit))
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
        ParseResult parse, Terminal terminal, string prefix, CancellationToken ct) => AskAsync(parse, terminal, async (admin, limit) =>
        (await admin.ListConsumerGroupsAsync(limit)).Select(group => group.Group)
            .Where(name => name.StartsWith(prefix, StringComparison.Ordinal)).Take(NamesMax).ToList(), ct);

    private static async Task<List<string>> AskAsync(
        ParseResult parse, Terminal terminal, Func<Admin, CancellationToken, Task<List<string>>> ask, CancellationToken ct)
    {
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
        limit.CancelAfter(TimeLimit);
        try
        {
            StreamHouseClientOptions options = ConnectionArguments.Resolve(parse, terminal, isQuiet: true);

            // A probe fails at once if no server runs. The client alone would retry.
            if (await ServerProbe.RunAsync(new Uri(options.Addresses[0]), options.TlsFiles, limit.Token) != ProbeResult.Grpc)
            {
                return [];
            }
            await using StreamHouseClient client = new(options with { CallTimeout = TimeLimit });
            return await ask(client.Admin, limit.Token);
        }
        catch (Exception e) when (e is StreamHouseException or CommandException or InvalidOperationException or OperationCanceledException)
        {
            return [];
        }
    }
}
