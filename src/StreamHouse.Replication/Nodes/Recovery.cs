using StreamHouse.Contracts.Cluster;
using StreamHouse.Raft;
using StreamHouse.Raft.Hosting.Groups;
using StreamHouse.Raft.Hosting.Logs;
using StreamHouse.Replication.Copies;
using StreamHouse.Replication.Ports;
using StreamHouse.Replication.Recordings;
using StreamHouse.Replication.Rosters;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Replication.Nodes;

/// <summary>What a recovery has found.</summary>
/// <param name="Generation">The number of recoveries so far.</param>
/// <param name="LastIndex">The last entry that the node had. Later ones are lost.</param>
/// <param name="OtherVoters">The nodes that may have later entries.</param>
/// <param name="ObjectsElsewhere">The objects with records that this node has no copy of. 0 with a bucket.</param>
/// <param name="LogDamage">Why the log could not be read. Null if it was.</param>
internal sealed record RecoveryReport(int Generation, long LastIndex, IReadOnlyList<string> OtherVoters, long ObjectsElsewhere, string? LogDamage)
{
    /// <summary>The term of the last entry. 0 without a log.</summary>
    public long LastTerm { get; init; }

    /// <summary>The number of recoveries that the node's metadata had been through. Each of them began with term 1.</summary>
    public int LastGeneration { get; init; }

    /// <summary>The other voters whose logs were not compared, each with its address.</summary>
    public IReadOnlyList<string> SilentVoters { get; init; } = [];
}

/// <summary>Makes a stopped voter the only one, after the majority was lost. It is safe to repeat after a crash.</summary>
internal sealed class Recovery(NodeParts node, INodeFolder folder)
{
    private readonly RosterBook _book = node.Book;

    /// <exception cref="NodeRefusedException">The cluster needs no recovery, or another node is the better survivor. Nothing was changed.</exception>
    public async Task<RecoveryReport> RunAsync(CancellationToken ct)
    {
        if (_book.Id == 0 || !folder.HasMetadata || _book.Record.Stage is FolderStage.Founding or FolderStage.Outdated)
        {
            throw NoVoter();
        }
        await using ReplicatedTables tables = MetadataReplica.OpenTables(folder);
        if (tables.Applied == 0)
        {
            throw NoVoter();
        }

        // An interrupted recovery may not have applied the log yet. The tables skip the entries that it has applied.
        (StoredState? log, string? damage) = _book.Record.Stage == FolderStage.Recovered ? (null, null) : ReadLog();
        (long Term, long Index) last = log?.Entries is [.., Entry entry] ? (entry.Term, entry.Index) : (log?.Snapshot?.Term ?? 0, log?.Snapshot?.Index ?? 0);
        NodeCard[] cards = await CheckOthersAsync(last, ct);
        int generation = cards.Select(card => card.Cluster.Generation).Append(_book.Cluster.Generation).Max() + 1;

        // The last entries may have been acknowledged, although this node has not heard of their commit.
        _book.Change(record => record with { Stage = FolderStage.Recovering });
        foreach (Entry next in (log?.Entries ?? []).Where(e => e.Kind == EntryKind.Command))
        {
            tables.Apply(next.Index, next.Data);
        }
        RecoveryReport? report = null;
        tables.Restart(session =>
        {
            RosterEntry[] others = [.. RosterSql.Read(session).Nodes.Where(n => n.IsSeated && n.Id != _book.Id && n.State != NodeState.Left)];
            IEnumerable<RosterEntry> silent = others.Where(n => !cards.Any(card => card.Id == n.Id && card.LastIndex > 0));
            long elsewhere = RosterSql.Read(session).Shape.HasBucket ? 0 : CopySql.CountLost(session, _book.Id);
            report = new(generation, Math.Max(last.Index, tables.Applied), [.. others.Select(n => n.Name)], elsewhere, damage)
            {
                LastTerm = last.Term,
                LastGeneration = _book.Cluster.Generation,
                SilentVoters = [.. silent.Select(n => $"'{n.Name}' at {_book.AddressOf(n)}").Order(StringComparer.Ordinal)],
            };
            RosterSql.Recover(session, Founding.EntryOf(_book), generation);

            // The next engine then takes over as after a restore. It adopts the newer objects, and raises all epochs and ids.
            OwnerSql.MarkLost(session, _book.Cluster.Id, long.MaxValue, "The cluster was recovered after the loss of its majority.");
        });
        _book.Change(record => record with { Cluster = new(record.Cluster.Id, generation, record.Id), Stage = FolderStage.Recovered, Verdict = null });
        new Founding(folder, _book).BeginLog(tables);
        return report!;
    }

    private NodeRefusedException NoVoter() => new(
        NodeRefusal.Folder, $"The folder {folder.Path} holds no metadata of a cluster. Run --recover with the folder and the settings of a voter.");

    private (StoredState? Log, string? Damage) ReadLog()
    {
        // Opening would create a log, and a start after a refusal would take it for the old one.
        if (!folder.HasLog)
        {
            return (null, "the log was deleted");
        }
        try
        {
            using IRaftLog log = folder.OpenLog();
            return (log.Recover().FirstOrDefault(group => group.Id == MetadataMachine.Group) is { } stored ? GroupRecords.ToState(stored) : null, null);
        }
        catch (Exception e) when (e is InvalidDataException or DamagedStateException)
        {
            return (null, e.Message.Split(". This node")[0]);
        }
    }

    /// <summary>Returns the cards of the nodes that answer.</summary>
    private async Task<NodeCard[]> CheckOthersAsync((long Term, long Index) last, CancellationToken ct)
    {
        NodeCard[] cards = [.. (await node.Greeter.GreetAllAsync(ct)).Select(g => g.Card).OfType<NodeCard>().Where(c => c.Cluster.Id == _book.Cluster.Id)];
        if (_book.Record.Stage == FolderStage.Outdated || cards.FirstOrDefault(card => card.LeadsTerm > 0) is not null)
        {
            throw new NodeRefusedException(
                NodeRefusal.Settings,
                "The cluster has a leader or was recovered already, so this node needs no recovery. Start it without --recover.");
        }
        return cards.FirstOrDefault(c => SharesLog(c.Cluster) && (c.LastTerm, c.LastIndex).CompareTo(last) > 0) is { } better
            && _book.Record.Stage == FolderStage.Ready
            ? throw new NodeRefusedException(
                NodeRefusal.Settings,
                $"Node '{better.Name}' has a longer log: it ends at entry {better.LastIndex}, and this one at {last.Index}. "
                + "Stop that node, and run --recover there. Nothing was changed.")
            : cards;
    }

    // A rebuilt record knows its generation, but not the recoverer.
    private bool SharesLog(ClusterStamp other) => other == _book.Cluster || other with { Recoverer = 0 } == _book.Cluster;
}
