using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.Nodes;

/// <summary>How a command about a node has ended.</summary>
/// <param name="Node">The node's last state.</param>
/// <param name="Text">The result for people.</param>
internal sealed record NodeOutcome(NodeInfo Node, string Text);

/// <summary>The steps of a join, a leave and a replacement.</summary>
/// <param name="watch">Asks the cluster.</param>
/// <param name="waits">False only begins the change.</param>
internal sealed class NodeChanges(NodeWatch watch, bool waits)
{
    private const string ListHint = "'streamctl node list' shows the progress.";

    public async Task<NodeOutcome> JoinAsync(string name, CancellationToken ct)
    {
        watch.Goal = new($"{name} has not joined", ListHint);
        NodesInfo cluster = await watch.ReadAsync(ct);
        if (cluster.Find(name) is { State: NodeState.Leaving })
        {
            await watch.SendAsync(nodes => nodes.JoinAsync(name, ct), ct);
            watch.Say($"The leave of {name} has ended.");
            cluster = await watch.ReadAsync(ct);
        }
        if (!waits)
        {
            NodeInfo found = cluster.Find(name) ?? throw NotStarted(cluster, name);
            return new(found, HasJoined(found) ? Joined(found) : $"{name} is joining. {ListHint}");
        }
        NodeInfo node = (await AwaitAsync(cluster, name, HasJoined, ct)).Find(name)!;
        return new(node, Joined(node));
    }

    /// <param name="name">The node that leaves.</param>
    /// <param name="successor">The node that replaces it, or null.</param>
    /// <param name="force">Accepts the loss of objects.</param>
    /// <param name="ct">Ends the wait, but not the leave.</param>
    public async Task<NodeOutcome> LeaveAsync(string name, string? successor, bool force, CancellationToken ct)
    {
        watch.Goal = new($"{name} has not begun to leave", "Run the command again.");
        NodesInfo cluster = await watch.ReadAsync(ct);
        if (successor is not null && cluster.Find(name) is not null)
        {
            cluster = await AwaitSuccessorAsync(cluster, successor, ct);
        }
        if (cluster.Find(name) is not { } node)
        {
            // A script can repeat the command.
            return new(cluster.Nodes.LastOrDefault(n => n.Name == name) ?? throw Unknown(cluster, name), $"{name} has left already.");
        }
        watch.Goal = new($"The cluster has not confirmed the leave of {name}", "Run the command again.");
        await watch.SendAsync(nodes => successor is null ? nodes.LeaveAsync(name, force, ct) : nodes.ReplaceAsync(name, successor, force, ct), ct);
        return waits ? await AwaitLeftAsync(node, ct) : new(node with { State = NodeState.Leaving }, $"{name} is leaving. {ListHint}");
    }

    private static bool IsLiveMember(NodeInfo node) => node is { State: NodeState.Member, IsLive: true };

    private static bool HasJoined(NodeInfo node) => IsLiveMember(node) && node.Progress.Length == 0;

    private static string Joined(NodeInfo node) => $"{node.Name} is a member of the cluster{(node.Seat == NodeSeat.Voter ? ", and a voter" : "")}.";

    private static string HowToStart(NodesInfo cluster, string name) =>
        $"Start it{(cluster.Nodes.Any(n => n.Name == name) ? " with an empty data folder" : "")}: streamhouse --set Mode=Cluster "
        + $"--set Cluster:Seeds=<the same list as the others> --set Cluster:AgentId={name} --set Peers:SecretPath=<file>. "
        + "Beside another node, it needs its own DataDir and ports too.";

    private static CommandException NotStarted(NodesInfo cluster, string name) =>
        new(ExitCode.NotFound, $"The cluster has no node '{name}'.", HowToStart(cluster, name));

    private static CommandException Unknown(NodesInfo cluster, string name)
    {
        string[] names = [.. cluster.Nodes.Where(n => n.State != NodeState.Left).Select(n => n.Name)];
        return new(
            ExitCode.NotFound, $"The cluster has no node '{name}'.",
            $"Its nodes are {string.Join(", ", names)}. {Typos.Question(name, names)}".TrimEnd());
    }

    private static string ProgressOf(NodeInfo node) =>
        node is { IsLive: false, State: NodeState.Member, Progress: "" } ? $"{node.Name} does not answer. Start it, unless it is starting."
        : $"{node.Name}{(node.IsLive ? "" : " (down)")}: {(node.Progress.Length > 0 ? node.Progress : NodeOutput.NameOf(node.State))}";

    private async Task<NodesInfo> AwaitSuccessorAsync(NodesInfo cluster, string successor, CancellationToken ct)
    {
        NodeInfo? node = cluster.Find(successor);
        if (node is { State: NodeState.Leaving })
        {
            throw new CommandException(ExitCode.Usage, $"{successor} is leaving.", $"End its leave with 'streamctl node join {successor}'.");
        }
        if (!waits && (node is null || !IsLiveMember(node)))
        {
            throw node is null ? NotStarted(cluster, successor) : new(ExitCode.Failure, $"{successor} is down.", "Start it, then try again.");
        }
        return await AwaitAsync(cluster, successor, IsLiveMember, ct);
    }

    // Follows the name, because a node has no id until it starts.
    private async Task<NodesInfo> AwaitAsync(NodesInfo cluster, string name, Func<NodeInfo, bool> isReady, CancellationToken ct)
    {
        while (true)
        {
            NodeInfo? node = cluster.Find(name);
            if (node is not null && isReady(node))
            {
                return cluster;
            }
            watch.Say(node is null ? $"Waiting for the new node {name}. {HowToStart(cluster, name)}" : ProgressOf(node));
            await watch.PauseAsync(ct);
            cluster = await watch.ReadAsync(ct);
        }
    }

    // Follows the id, because the name can return with an emptied folder.
    private async Task<NodeOutcome> AwaitLeftAsync(NodeInfo node, CancellationToken ct)
    {
        (int id, string name) = (node.Id, node.Name);
        watch.Goal = new($"{name} has not left", $"The leave continues. {ListHint}")
        {
            IfUnreachable = $"If this server is {name}, it has probably left, because a node ends after its leave. "
                + "Before you delete its data, ask another server: streamctl node list --addr ADDRESS",
        };
        while (true)
        {
            NodesInfo cluster = await watch.ReadAsync(ct);

            // The list has only the last few nodes that have left.
            NodeInfo now = cluster.Nodes.FirstOrDefault(n => n.Id == id) ?? node with { State = NodeState.Left, IsLive = false, Progress = "" };
            if (now.State == NodeState.Left)
            {
                return new(now, cluster.Find(name) is { } again
                    ? $"{name} (id {id}) has left. A node with this name and an empty folder has joined as id {again.Id}."
                    : $"{name} has left the cluster. You can delete its data folder.");
            }
            if (node.State == NodeState.Leaving && now.State == NodeState.Member)
            {
                throw new CommandException(ExitCode.Failure, $"Another command has ended the leave of {name}. The node stays in the cluster.");
            }
            node = now;
            watch.Say(ProgressOf(node));
            await watch.PauseAsync(ct);
        }
    }
}
