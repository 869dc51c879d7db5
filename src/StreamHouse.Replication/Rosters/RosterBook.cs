using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Replication.Ports;

namespace StreamHouse.Replication.Rosters;

/// <summary>What one process knows of itself and of its cluster. It stores each change in the folder before it shows it. Thread-safe.</summary>
/// <param name="options">The settings.</param>
/// <param name="folder">Null for an API server.</param>
/// <param name="record">What the folder holds, or what a new one begins with.</param>
/// <param name="run">The random id of this process.</param>
/// <param name="fail">Ends the node.</param>
internal sealed class RosterBook(NodeOptions options, INodeFolder? folder, NodeRecord record, Guid run, Action<Exception> fail)
{
    private readonly Lock _lock = new();
    private readonly IReadOnlyDictionary<string, string> _settings = options.DescribeShared();
    private readonly Dictionary<int, (long Starts, string Address)> _moved = [];
    private readonly TaskCompletionSource _left = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile NodeRecord _record = record;

    /// <summary>The roster or an address has changed. Handlers run outside the lock, on any thread.</summary>
    public event Action? Changed;

    public NodeOptions Options => options;

    public Guid Run => run;

    public NodeRecord Record => _record;

    public ClusterStamp Cluster => _record.Cluster;

    public int Id => _record.Id;

    public Roster? Roster => _record.Roster;

    /// <summary>Whether the folder has passed the check for copies. Only then does its card name its id.</summary>
    public bool IsChecked { get; set; }

    /// <summary>Whether the leader has accepted this process.</summary>
    public bool HasEntered { get; set; }

    /// <summary>The leader's last report.</summary>
    public NodesReport News { get; set; } = new(null, []);

    public KeptEntries Kept { get; } = new();

    /// <summary>Completes when this node has left the cluster while it ran.</summary>
    public Task Left => _left.Task;

    /// <summary>What to do about a damaged log or metadata file.</summary>
    public string DamageAdvice => Roster?.IsOnlyVoter(Id) == true ? NodeRefusedException.RecoverAlone : NodeRefusedException.StartAnew;

    public NodeCard Describe() => new(options.Name, run)
    {
        Cluster = Cluster,
        Id = IsChecked ? Id : 0,
        Address = options.Address,
        Starts = _record.Starts,
        Settings = _settings,
        Roster = Roster,
    };

    /// <summary>The address of a node. A node that has moved tells its new one before the metadata can.</summary>
    public string AddressOf(RosterEntry node)
    {
        lock (_lock)
        {
            return _moved.TryGetValue(node.Id, out (long Starts, string Address) moved) && moved.Starts > node.Starts ? moved.Address : node.Address;
        }
    }

    public void Change(Func<NodeRecord, NodeRecord> change)
    {
        lock (_lock)
        {
            NodeRecord next = change(_record);
            if (!ReferenceEquals(next, _record))
            {
                Invariant.Check(next.Folder == _record.Folder && next.Starts == _record.Starts, "A process keeps its folder and its start.");
                Invariant.Check(next.Cluster.Generation >= _record.Cluster.Generation, "The generation of a folder never falls.");
                folder?.WriteRecord(next.Encode());
                _record = next;
            }
        }
    }

    /// <summary>Marks the folder, so that no later start can take part either, and ends the node.</summary>
    public NodeRefusedException Condemn(string problem, string advice = NodeRefusedException.StartAnew)
    {
        NodeRefusedException refusal = new(NodeRefusal.Folder, $"{problem} {advice}");
        try
        {
            Change(r => r with { Verdict = r.Verdict ?? refusal.Message });
        }
        finally
        {
            fail(refusal);
        }
        return refusal;
    }

    /// <summary>Learns from the card of another process.</summary>
    public void Hear(NodeCard card)
    {
        if (!Cluster.IsKnown || card.Cluster.Id != Cluster.Id || card.Run == run || _record.Stage != FolderStage.Ready)
        {
            return;
        }
        if (card.Cluster != Cluster)
        {
            CompareGenerations(card);
            return;
        }

        if (card.ContradictedId != 0)
        {
            Change(r => r.Contradicted.Contains(card.ContradictedId) || r.Roster?.Find(card.ContradictedId)?.Name != card.Name
                ? r
                : r with { Contradicted = [.. r.Contradicted, card.ContradictedId] });
            return;
        }

        // The roster of an unchecked folder may be of another history. So may that of the others, and versions then compare nothing.
        if (HasEntered ? card.Id == 0 : IsCopyOf(card.Roster) || Outruns(card))
        {
            return;
        }
        bool hasMoved = NoteAddress(card);
        if (!(card.Roster is { } roster && Adopt(roster)) && hasMoved)
        {
            Changed?.Invoke();
        }
    }

    /// <summary>Takes over a roster of this generation if it is newer.</summary>
    public bool Adopt(Roster roster)
    {
        if (roster.Version <= Roster?.Version)
        {
            return false;
        }
        Change(r => roster.Version <= r.Roster?.Version || r.Stage != FolderStage.Ready ? r : r with { Roster = roster });
        CheckOwnEntry();
        Changed?.Invoke();
        return true;
    }

    /// <summary>Ends the node if the roster shows that its folder was removed, or is a copy.</summary>
    public void CheckOwnEntry()
    {
        if (Roster?.Find(Id) is not { } me)
        {
            return;
        }
        if (me.State == NodeState.Left && HasEntered)
        {
            Change(r => r with { Verdict = r.Verdict ?? $"{Verdicts.Removed(me)} {NodeRefusedException.StartAnew}" });
            _left.TrySetResult();
        }
        else if (me.State == NodeState.Left)
        {
            Condemn(Verdicts.Removed(me));
        }
        else
        {
            IsCopyOf(Roster);
        }
    }

    /// <summary>Ends the node if a roster names a start of this folder that the folder lacks.</summary>
    private bool IsCopyOf(Roster? roster)
    {
        if (roster?.Find(Id) is not { State: not NodeState.Left } me || me.Run == run || !_record.Past.Lacks(me, _record.Starts))
        {
            return false;
        }
        Condemn(Verdicts.Outrun(me));
        return true;
    }

    /// <summary>Ends the node if the cluster has accepted a copy of another folder, and has so forgotten a start that this node knows.</summary>
    private bool Outruns(NodeCard card)
    {
        if (Id == 0 || card.Past is not { } past || Roster?.Find(card.Id) is not { } known || !past.Lacks(known, card.Starts))
        {
            return false;
        }
        Condemn(Verdicts.Contradicted, NodeRefusedException.ChooseHistory);
        return true;
    }

    private bool NoteAddress(NodeCard card)
    {
        lock (_lock)
        {
            if (card.Id == 0 || card.Id == Id || card.Starts <= _moved.GetValueOrDefault(card.Id).Starts)
            {
                return false;
            }
            _moved[card.Id] = (card.Starts, card.Address);
            return true;
        }
    }

    // An old voter may have a longer log than the recovered one. It must never use that log again.
    private void CompareGenerations(NodeCard card)
    {
        if (card.Cluster.Recoverer == 0)
        {
            // The other was never recovered, or --recover has just rebuilt its record.
            return;
        }
        if (card.Cluster.Generation > Cluster.Generation)
        {
            Change(r => r.Cluster.Generation >= card.Cluster.Generation
                ? r
                : r with { Cluster = card.Cluster, Stage = FolderStage.Outdated, Roster = card.Roster });
            fail(new NodeRefusedException(
                NodeRefusal.Recovered, "Another node has recovered the cluster. This server must start again to follow it."));
        }
        else if (card.Cluster.Generation == Cluster.Generation && card.Cluster.Recoverer < Cluster.Recoverer)
        {
            fail(new NodeRefusedException(
                NodeRefusal.Folder,
                $"Both node {Cluster.Recoverer} and node {card.Cluster.Recoverer} have recovered the cluster, so their metadata differs. "
                + "Stop all nodes, and run --recover again on the one that has served clients since. The others then follow it."));
        }
    }
}

/// <summary>The reasons why a folder must not take part again.</summary>
internal static class Verdicts
{
    public const string Contradicted =
        "The other nodes lack changes that this node has seen committed, so some of them have come back from copies or snapshots. "
        + "Acknowledged records may exist only in this folder, so keep a copy of it.";

    /// <summary>What the others report about such a node.</summary>
    public const string ContradictedPeer =
        "It has stopped, because other nodes have come back from copies or snapshots. Acknowledged records may exist only in its folder, so keep a copy. "
        + "To go on with its history, stop all nodes, empty the others except for 'objects', and run 'streamhouse --recover' there. "
        + "That drops what was written since. To accept the loss instead, empty its folder except for 'objects', and start it.";

    public static string Removed(RosterEntry node) =>
        $"This folder was node {node.Id} ('{node.Name}'), which has left the cluster or was replaced by an empty folder.";

    public static string Outrun(RosterEntry node) =>
        $"This folder is a copy or an old backup of node {node.Id} ('{node.Name}'): another folder has run as that node since, at {node.Address}.";

    public static string Shortened(int id, long lastIndex, NodeCard witness) =>
        $"This folder is a copy or an old backup of node {id}: its log ends at entry {lastIndex}, "
        + $"but node '{witness.Name}' knows that it has synced entry {witness.Kept![id]}.";

    public static string LackedByMajority(int id, long lastIndex, long committed) =>
        $"This folder is probably a copy or an old backup of node {id}: its log ends at entry {lastIndex}. "
        + $"Entry {committed} is committed, but with this folder a majority of the voters would lack it.";

    public static string Twin(RosterEntry node) =>
        $"This folder is a copy of node {node.Id} ('{node.Name}'), which is running at {node.Address}. Two folders must never share an id.";
}
