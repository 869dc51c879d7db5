using System.CommandLine;
using StreamHouse.Client;
using StreamHouse.PlainText;

namespace StreamHouse.Cli.Shell;

/// <summary>Explains an outage of a Raft cluster. The error of a call names only its symptom, which can be on another server.</summary>
internal static class NodeTrouble
{
    /// <summary>Whether nodes that are down can cause a failure.</summary>
    public static bool MayExplain(Exception failure) => failure is StreamHouseException
    {
        Code: StreamHouseErrorCode.Unavailable or StreamHouseErrorCode.TimedOut or StreamHouseErrorCode.DeliveryTimedOut
            or StreamHouseErrorCode.NotLeader,
    };

    /// <summary>Returns null if all nodes run, or if the server is no node.</summary>
    public static Task<string?> DescribeAsync(ParseResult parse, Terminal terminal, CancellationToken ct) =>
        SideQuestion.AskAsync(parse, terminal, async (client, limit) => Describe(await client.Nodes.ListOnceAsync(limit)), ct);

    private static string? Describe(NodesInfo cluster)
    {
        string down = string.Join(", ", cluster.Nodes.Where(n => n is { State: not NodeState.Left, IsLive: false }).Select(n => n.Name));
        string? trouble = cluster.Leader is null ? "This server runs, but it reaches no majority of the cluster's voters."
            : down.Length > 0 ? $"This server runs, but these nodes of its cluster are down: {ForeignText.Printable(down)}."
            : null;
        return trouble is null ? null : $"{trouble} See 'streamctl node list'.";
    }
}
