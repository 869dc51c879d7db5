using StreamHouse.Broker.Async;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Ports;
using StreamHouse.Replication.Recordings;
using StreamHouse.Replication.Rosters;
using StreamHouse.Replication.Routing;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Replication.Nodes;

/// <summary>The steps of a start, in their order. A voter's replica runs before any step that needs a leader, or a cold start would deadlock.</summary>
/// <param name="node">The process.</param>
/// <param name="opened">Receives the replica as soon as it runs.</param>
internal sealed class NodeStart(NodeParts node, Action<MetadataReplica> opened)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(5);
    private static readonly LeaderCall Enter = new(CallNames.Enter, MayRepeat: true);

    private readonly RosterBook _book = node.Book;
    private readonly AsyncSignal _heard = new(node.Tasks.Clock);
    private long _loggedAt = node.Tasks.Clock.GetTimestamp();
    private MetadataReplica? _replica;

    /// <summary>What the start waits for, as a sentence.</summary>
    public string WaitsFor { get => field ?? (_book.Cluster.IsKnown ? DescribeVoters() : "No seed has answered yet."); private set; }

    public async Task RunAsync(CancellationToken ct)
    {
        Arrival arrival = new(node, WaitAsync);
        if (node.Ports.Folder is { } folder)
        {
            await TakePartAsync(folder, arrival, ct);
        }
        else
        {
            NodeCard card = (await arrival.FindClusterAsync(ct))!;
            _book.Change(record => record with { Cluster = card.Cluster, Roster = card.Roster });
            node.Finder.Start();
        }
        await AwaitServiceAsync(ct);
    }

    private async Task TakePartAsync(INodeFolder folder, Arrival arrival, CancellationToken ct)
    {
        await FinishStageAsync(folder, ct);
        NodeCard[] others = [];
        if (_book.Cluster.IsKnown)
        {
            // The number of this start must be durable before the leader learns it.
            _book.Change(record => record with { });
            others = await arrival.CheckFolderAsync(ct);
        }
        else if (await arrival.FindClusterAsync(ct) is { } card)
        {
            _book.Change(record => record with { Cluster = card.Cluster, Roster = card.Roster });
        }
        else
        {
            await new Founding(folder, _book).FoundAsync(node.Ports.Random, ct);
            node.Tasks.Logger.Founded(_book.Cluster.Id);
        }
        ct.ThrowIfCancellationRequested();
        ThrowIfStoresDiffer();
        _book.IsChecked = true;
        if (_book.Id != 0)
        {
            opened(_replica = await MetadataReplica.OpenAsync(node, folder, others, ct));
        }
        node.Finder.Start();
        await EnterAsync(ct);
        if (_replica is null)
        {
            opened(_replica = await MetadataReplica.OpenAsync(node, folder, [], ct));
        }
        node.Keeper?.Start();
    }

    /// <summary>Completes what an earlier process has begun.</summary>
    private async Task FinishStageAsync(INodeFolder folder, CancellationToken ct)
    {
        switch (_book.Record.Stage)
        {
            case FolderStage.Founding:
                ThrowIfStoresDiffer();
                await new Founding(folder, _book).FoundAsync(node.Ports.Random, ct);
                break;
            case FolderStage.Recovering:
                throw new NodeRefusedException(NodeRefusal.Folder, $"The recovery of {folder.Path} was interrupted. Run --recover again.");
            case FolderStage.Recovered:
                await using (ReplicatedTables tables = MetadataReplica.OpenTables(folder))
                {
                    new Founding(folder, _book).BeginLog(tables);
                }
                break;
            case FolderStage.Outdated:
                folder.SetAside(withMetadata: true);
                _book.Change(record => record with { Stage = FolderStage.Ready, HasLog = false });
                break;
        }
    }

    private async Task EnterAsync(CancellationToken ct)
    {
        while (!_book.HasEntered)
        {
            try
            {
                Roster roster = await node.Leader.AskAsync<Roster>(Enter, Founding.EntryOf(_book), ct);
                int id = roster.Nodes.Single(n => n.Folder == _book.Record.Folder).Id;
                _book.Change(record => record.Id == id && record.Name == _book.Options.Name ? record : record with { Id = id, Name = _book.Options.Name });
                _book.HasEntered = true;
                _book.Adopt(roster);
                node.Tasks.Logger.Entered(_book.Options.Name, _book.Cluster.Id);
            }
            catch (NodeRefusedException e) when (e.Reason == NodeRefusal.Folder)
            {
                throw _book.Condemn(e.Message);
            }
            catch (Exception e) when (e is Broker.Metadata.MetadataUnavailableException or BrokerException { Code: not BrokerErrorCode.InvalidRequest })
            {
                await WaitAsync(node.Finder.LostFor > TimeSpan.Zero ? DescribeVoters() : e.Message, ct);
            }
        }
    }

    private async Task AwaitServiceAsync(CancellationToken ct)
    {
        NodeReporter reporter = new(node, _replica) { Heard = _heard.Set };
        reporter.Start();
        while (!reporter.HasNews || _book.Roster!.Phase is ClusterPhase.Forming or ClusterPhase.Registering)
        {
            await WaitAsync(
                !reporter.HasNews ? DescribeVoters()
                : _book.Roster!.Phase == ClusterPhase.Registering ? "After the recovery, the surviving nodes register their files."
                : DescribeForming(_book.Roster.Shape),
                ct);
        }
        _book.HasEntered = true;
        ThrowIfStoresDiffer();
        WarnOfTooManyCopies(_book.Options.Shape);
    }

    private string DescribeForming(ClusterShape shape)
    {
        int nodes = _book.News.Nodes.Count(n => n is { State: NodeState.Member, IsLive: true });
        return nodes >= Math.Max(shape.Voters, shape.CopiesMin) ? "All nodes run, and the leader chooses the voters."
            : shape.CopiesMin > shape.Voters
            ? $"A new cluster with {shape.Copies} copies of each object needs {shape.CopiesMin} nodes, and has {nodes}. "
                + "Start the others, or lower Objects:Copies on all."
            : $"A new cluster needs {shape.Voters} nodes, and has {nodes}. Start the others, or lower Cluster:Voters on all.";
    }

    private void WarnOfTooManyCopies(ClusterShape wanted)
    {
        int members = _book.Roster!.Nodes.Count(n => n.State == NodeState.Member);
        if (node.Ports.Folder is not null && wanted.Copies > members)
        {
            string effect = wanted.CopiesMin > members && wanted != _book.Roster.Shape
                ? $"The cluster uses the new value only when it has {wanted.CopiesMin} nodes."
                : $"A write needs {wanted.CopiesMin} live nodes, and the other copies stay missing.";
            node.Tasks.Logger.Suspicious(
                $"Objects:Copies is {wanted.Copies}, but the number of nodes is {members}. {effect} Add nodes, or lower Objects:Copies on all.");
        }
    }

    private string DescribeVoters()
    {
        RosterEntry[] members = [.. (_book.Roster?.Nodes ?? []).Where(n => n.State != NodeState.Left)];
        if (members.Where(n => n.IsTooOld()).MinBy(n => n.Id == _book.Id) is { } old)
        {
            return $"{OldReleases.Explain(old.Name)} If that node is gone, remove it before the upgrade.";
        }
        string[] silent = [.. members.Where(n => n.IsSeated && !node.Finder.HasHeard(n.Id)).Select(n => $"'{n.Name}' at {_book.AddressOf(n)}")];
        if (silent.Length == 0 && node.Finder.LostFor == TimeSpan.Zero)
        {
            return "The leader of the metadata has not answered yet.";
        }
        return "The metadata has no leader, because it needs a majority of its voters."
            + (silent.Length == 0 ? "" : $" These do not answer: {string.Join(", ", silent)}. Start them with their folders. If they are lost, see --recover.");
    }

    private void ThrowIfStoresDiffer()
    {
        if (_book.Roster is { } roster && roster.Shape.HasBucket != _book.Options.Shape.HasBucket)
        {
            throw new NodeRefusedException(NodeRefusal.Settings, roster.Shape.HasBucket
                ? "The cluster keeps its objects in a bucket, but this server names none. Set S3:Bucket or Azure:Container as on the others."
                : "The cluster keeps its objects in the nodes' folders, but this server names a bucket. Remove S3:Bucket and Azure:Container.");
        }
    }

    private async Task WaitAsync(string reason, CancellationToken ct)
    {
        WaitsFor = reason;
        if (node.Tasks.Clock.GetElapsedTime(_loggedAt) >= LogInterval)
        {
            _loggedAt = node.Tasks.Clock.GetTimestamp();
            node.Tasks.Logger.Waiting(reason);
        }
        await _heard.WaitAsync(RetryDelay);
        ct.ThrowIfCancellationRequested();
    }
}
