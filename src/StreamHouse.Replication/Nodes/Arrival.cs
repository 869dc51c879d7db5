using StreamHouse.Broker.Segments;
using StreamHouse.Replication.Ports;
using StreamHouse.Replication.Rosters;
using StreamHouse.Replication.Routing;

namespace StreamHouse.Replication.Nodes;

/// <summary>Asks the others before a process takes part: which cluster is here, and do this folder and these settings belong to it?</summary>
/// <param name="node">The process.</param>
/// <param name="wait">Tells the operator what the start waits for, and pauses.</param>
internal sealed class Arrival(NodeParts node, Func<string, CancellationToken, Task> wait)
{
    private readonly RosterBook _book = node.Book;
    private readonly NodeOptions _options = node.Book.Options;
    private readonly INodeFolder? _folder = node.Ports.Folder;

    /// <summary>For a process without a cluster. Returns the card of a node of the cluster, or null if this node must found one.</summary>
    /// <exception cref="NodeRefusedException">The settings or the folder contradict the others.</exception>
    public async Task<NodeCard?> FindClusterAsync(CancellationToken ct)
    {
        while (true)
        {
            IReadOnlyList<Greeted> all = await node.Greeter.GreetAllAsync(ct);
            Greeted[] others = [.. all.Where(g => g.Card?.Run != _book.Run)];
            Greeted[] seeds = [.. others.Where(g => _options.Seeds.Contains(g.Address))];
            ThrowIfSecretIsWrong(others);
            if (others.Where(g => g.Card is { Cluster.IsKnown: true }).ToArray() is [_, ..] members)
            {
                return await ChooseAsync(members, ct);
            }

            // Of two nodes that differ, neither knows who is wrong. A node gives up only if most of the others contradict it.
            Greeted[] differing = [.. seeds.Where(g => DifferenceTo(g) is not null)];
            if (2 * differing.Length > seeds.Length)
            {
                throw new NodeRefusedException(NodeRefusal.Settings, DifferenceTo(differing[0])!);
            }

            // Only the first seed founds, and only when it has heard all the others. Otherwise it could be wiped during a cut, and found again.
            bool isFirst = _options.Seeds.Count > 0 && _folder is not null && !others.Any(g => g.Address == _options.Seeds[0]);
            string? obstacle = differing.Select(DifferenceTo).FirstOrDefault() ?? DescribeSilent(seeds);
            if (isFirst && obstacle is null)
            {
                return null;
            }
            if (_folder is { HasMetadata: true } && others.Any(g => g.Card is not null && g.Address == _options.Seeds.ElementAtOrDefault(0)))
            {
                throw CannotMerge();
            }
            await wait(
                obstacle ?? (_options.Seeds.Count > 0
                    ? $"The first seed, {_options.Seeds[0]}, has not founded the cluster yet."
                    : $"No address of {_options.Dns} has a cluster. Only a node with Cluster:Seeds can found one."),
                ct);
        }
    }

    /// <summary>For a folder with a cluster. It asks once, and never waits for an answer, because all nodes may be starting.</summary>
    /// <returns>The cards of the cluster's other nodes. Those that serve have a past.</returns>
    /// <exception cref="NodeRefusedException">The folder is a copy, or belongs elsewhere.</exception>
    public async Task<NodeCard[]> CheckFolderAsync(CancellationToken ct)
    {
        Greeted[] others = [.. (await node.Greeter.GreetAllAsync(ct)).Where(g => g.Card?.Run != _book.Run)];
        if (others.FirstOrDefault(g => g.Card is { Id: not 0 } card && card.Cluster.Id == _book.Cluster.Id && card.Id == _book.Id) is { } twin)
        {
            throw _book.Condemn(Verdicts.Twin(new(_book.Id, Guid.Empty, twin.Card!.Name, twin.Address)));
        }
        ThrowIfSecretIsWrong(others);
        Greeted[] seeds = [.. others.Where(g => _options.Seeds.Contains(g.Address) || _options.Seeds.Count == 0)];
        Greeted[] foreign = [.. seeds.Where(g => g.Card is { Cluster.IsKnown: true } card && card.Cluster.Id != _book.Cluster.Id)];
        if (foreign is [Greeted first, ..])
        {
            string problem = $"The folder {_folder!.Path} belongs to cluster {_book.Cluster.Id}, but the seed {first.Address} belongs to cluster "
                + $"{first.Card!.Cluster.Id}. Correct DataDir or Cluster:Seeds of the node that is wrong. Nothing was changed.";
            node.Tasks.Logger.Suspicious(2 * foreign.Length > seeds.Length ? throw new NodeRefusedException(NodeRefusal.Folder, problem) : problem);
        }
        else if (others.Select(DifferenceTo).FirstOrDefault(difference => difference is not null) is { } difference)
        {
            node.Tasks.Logger.Suspicious($"{difference} This is expected only while a rolling restart changes the setting.");
        }
        _book.CheckOwnEntry();
        return [.. others.Select(g => g.Card).OfType<NodeCard>().Where(card => card.Cluster == _book.Cluster)];
    }

    private static void ThrowIfSecretIsWrong(Greeted[] others)
    {
        Greeted[] refusing = [.. others.Where(g => g.RefusesSecret)];
        if (2 * refusing.Length > others.Length)
        {
            throw new NodeRefusedException(
                NodeRefusal.Settings,
                $"The secret of this server is not that of {string.Join(" and ", refusing.Select(g => g.Address))}. "
                + "Give all servers of a cluster the same file (Peers:SecretPath).");
        }
    }

    private async Task<NodeCard> ChooseAsync(Greeted[] members, CancellationToken ct)
    {
        NodeCard card = members.MaxBy(g => (g.Card!.Cluster.Generation, g.Card.Roster?.Version))!.Card!;
        if (members.FirstOrDefault(g => g.Card!.Cluster.Id != card.Cluster.Id) is { } other)
        {
            throw new NodeRefusedException(
                NodeRefusal.Settings,
                $"Two clusters answer: {card.Cluster.Id} at {card.Address}, and {other.Card!.Cluster.Id} at {other.Address}. "
                + "Stop the node that has the wrong folder, or correct Cluster:Seeds.");
        }
        if (members.All(g => DifferenceTo(g) is not null))
        {
            throw new NodeRefusedException(NodeRefusal.Settings, DifferenceTo(members[0])!);
        }
        if (_folder is { HasMetadata: true })
        {
            throw CannotMerge();
        }
        if (_folder is not null && await ClusterMarker.FindOtherAsync(_folder.Objects, card.Cluster.Id, ct) is { } foreign)
        {
            throw new NodeRefusedException(
                NodeRefusal.Folder,
                $"The folder {_folder.Path} has objects of cluster {foreign}, but the seeds belong to cluster {card.Cluster.Id}. Choose an empty folder.");
        }
        return card;
    }

    private string? DescribeSilent(Greeted[] otherSeeds)
    {
        string[] silent = [.. otherSeeds.Where(g => g.Card is null).Select(g => $"The seed {g.Address} does not answer: {g.Fault!.Message}")];
        string advice = _folder is not null && otherSeeds.Length == _options.Seeds.Count
            ? $"No seed leads to this node, whose peer port is {_options.Address}. If it is a seed, correct Peers:Port or Cluster:Seeds."
            : "Start the seeds together, and check their Peers:Port.";
        return silent.Length == 0 ? null : $"{string.Join(' ', silent)} {advice}";
    }

    private NodeRefusedException CannotMerge() => new(
        NodeRefusal.Folder,
        $"The folder {_folder!.Path} has the data of a single server. Only the first of Cluster:Seeds can bring data, and only into a new cluster. "
        + "List this node first on all nodes and give the others empty folders, or choose an empty folder here. The folder keeps all its records.");

    // An API server has no say in these settings, and a node that goes by DNS has no seeds.
    private string? DifferenceTo(Greeted other) => other.Card is not { } card || _folder is null ? null : _options.DescribeShared()
        .Where(own => own.Value.Length > 0 && card.Settings.GetValueOrDefault(own.Key) is { Length: > 0 } theirs && theirs != own.Value)
        .Select(own => $"{own.Key} is '{own.Value}' here, but '{card.Settings[own.Key]}' on node '{card.Name}' at {other.Address}. "
            + "All nodes need the same value.")
        .FirstOrDefault();
}
