using System.Globalization;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.PlainText;

namespace StreamHouse.Cli.Nodes;

/// <summary>Writes the nodes of a Raft cluster as text or JSON.</summary>
internal static class NodeOutput
{
    private static readonly string[] Columns =
        ["NAME", "STATE", "VOTE", "LIVE", ">BEHIND", ">COPIES", ">SIZE", ">FREE", "ZONE", "VERSION", "ADDRESS"];

    public static void WriteList(Terminal terminal, OutputFormat format, NodesInfo cluster)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, cluster);
            return;
        }
        Output.Table(terminal, Columns, cluster.Nodes.Select(node => RowOf(cluster, node)));
        Output.Text(terminal, $"\n{string.Concat(NotesOn(cluster).Select(line => $"{ForeignText.Printable(line)}\n"))}");
    }

    public static void WriteOutcome(Terminal terminal, OutputFormat format, NodeOutcome outcome)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, outcome.Node);
            return;
        }
        Output.Text(terminal, $"{ForeignText.Printable(outcome.Text)}\n");
    }

    public static string NameOf(Enum value) => value.ToString().ToLowerInvariant();

    private static string[] RowOf(NodesInfo cluster, NodeInfo node) => node.State == NodeState.Left
        ? [node.Name, NameOf(node.State), "", "", "", "", "", "", node.Zone, node.Version, node.Address]
        :
        [
            node.Name, NameOf(node.State), node.Name == cluster.Leader ? "leader" : NameOf(node.Seat),
            cluster.Leader is null ? "unknown" : node.IsLive ? "yes" : "no", Text(node.EntriesBehind), Text(node.Copies),
            ByteText.Format(node.CopyBytes), node.FreeBytes is { } free ? ByteText.Format(free) : "unknown", node.Zone, node.Version, node.Address,
        ];

    private static IEnumerable<string> NotesOn(NodesInfo cluster)
    {
        yield return cluster.Leader is null
            ? "NO LEADER: this server reaches no majority of the voters. The figures are the last that it has heard."
            : $"{cluster.Leader} leads in term {cluster.Term}. Live voters: {cluster.VotersLive} of {cluster.VotersWanted}.";
        yield return cluster.CopiesWanted == 0
            ? "The objects are in a bucket."
            : $"{Plural.Of(cluster.Objects, "object")}, {Plural.Of(cluster.CopiesWanted, "copy", "copies")} each: "
                + $"{Plural.Of(cluster.MissingCopies, "copy", "copies")} missing, {Plural.Of(cluster.LostObjects, "object")} lost.";
        int members = cluster.Nodes.Count(n => n.State == NodeState.Member);
        if (cluster.CopiesWanted > members)
        {
            yield return $"TOO FEW NODES for {cluster.CopiesWanted} copies. A write needs {(cluster.CopiesWanted / 2) + 1} live nodes, "
                + $"and the cluster has {members}. Add nodes, or lower Objects:Copies on all.";
        }
        if (cluster.LostObjects > 0)
        {
            yield return "LOST OBJECTS have no sound copy on any node, so their records cannot be read. Start the nodes that are down.";
        }
        foreach (NodeInfo node in cluster.Nodes.Where(n => n.State != NodeState.Left))
        {
            if (node.IsFull)
            {
                yield return $"{node.Name}: Its disk is full, so it refuses copies.";
            }
            if (node.Progress.Length > 0)
            {
                yield return $"{node.Name}: {node.Progress}";
            }
        }
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
