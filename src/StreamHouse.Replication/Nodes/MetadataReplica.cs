using System.Net;
using StreamHouse.Broker.Async;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Raft;
using StreamHouse.Raft.Hosting;
using StreamHouse.Raft.Hosting.Groups;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Leading;
using StreamHouse.Replication.Ports;
using StreamHouse.Replication.Recordings;
using StreamHouse.Replication.Rosters;
using static StreamHouse.Replication.RaftTexts;

namespace StreamHouse.Replication.Nodes;

/// <summary>This node's Raft host with the metadata's group. Every node runs one, but only seated nodes have peers. Thread-safe.</summary>
internal sealed class MetadataReplica : IAsyncDisposable
{
    private readonly Lock _lock = new();
    private readonly Dictionary<int, string> _peers = [];
    private readonly NodeParts _node;
    private readonly RosterBook _book;
    private readonly RaftHost _host;
    private readonly NodeTasks _tasks;
    private readonly ImageServer _images;
    private readonly AsyncSignal _changed;
    private NodeTasks? _leading;
    private long _leadsTerm;
    private long _begunTerm;
    private bool _isClosed;
    private volatile Tenure? _tenure;
    private volatile TaskCompletionSource _beginning = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private MetadataReplica(NodeParts node, RaftHost host, ReplicatedTables tables)
    {
        (_node, _book, _host, Tables, _tasks) = (node, node.Book, host, tables, node.Tasks.CreateInner());
        (_images, _changed) = (new(tables, _book.Run, _tasks), new(_tasks.Clock));
    }

    /// <summary>How long the present write to the log has taken so far.</summary>
    public TimeSpan WriteDuration => _host.WriteDuration;

    public ReplicatedTables Tables { get; }

    public RaftGroup Group { get; private set; } = null!;

    /// <summary>The present leadership of this node. Null while it takes no calls as the leader.</summary>
    public Tenure? Tenure => _tenure is { Tasks.Stopping.IsCancellationRequested: false } tenure && tenure.Term == Volatile.Read(ref _leadsTerm) ? tenure : null;

    /// <exception cref="NodeRefusedException">The log or the file is damaged or missing, or contradicts the pasts of the others.</exception>
    public static async Task<MetadataReplica> OpenAsync(NodeParts node, INodeFolder folder, NodeCard[] others, CancellationToken ct)
    {
        RosterBook book = node.Book;
        if (book.Record.HasLog && !folder.HasLog)
        {
            throw book.Condemn(
                $"The Raft log in {folder.Path} was deleted. This node has forgotten its votes, so it must not vote again.", book.DamageAdvice);
        }
        ReplicatedTables? tables = null;
        MetadataReplica? replica = null;
        try
        {
            tables = OpenTables(folder);

            // The leader could replace these tables by an image, without a look at them.
            if (Array.Exists(others, other => other.Past is not null) && tables.Applied > 0
                && await tables.File.ReadAsync(session => Landmark.Read(session, book.Cluster.Generation), ct) is var end
                && Array.Exists(others, other => other.Past?.Contradicts(end, book.Record.Past) == true))
            {
                throw book.Condemn(Verdicts.Contradicted, NodeRefusedException.ChooseHistory);
            }
            replica = new(node, await RaftHost.StartAsync(OptionsOf(node), folder.OpenLog(), node.Ports.Raft!, ct), tables);
            book.Change(record => record.HasLog ? record : record with { HasLog = true });
            replica.AddGroup();
            Invariant.Check(replica._peers.Count == 0, "A log is checked before it can vote.");
            await ShortenedLogs.RefuseAsync(node, await replica.GetStatusAsync(), others, ct);
            replica.Start();
            return replica;
        }
        catch (Exception e)
        {
            await (replica?.DisposeAsync() ?? tables?.DisposeAsync() ?? ValueTask.CompletedTask);
            throw IsDamage(e) ? new NodeRefusedException(NodeRefusal.Folder, $"{Explain(e)} {book.DamageAdvice}", e)
                : e is ReplicaException ? new IOException(e.Message, e)
                : e;
        }
    }

    public static ReplicatedTables OpenTables(INodeFolder folder)
    {
        IMetadataFile file = folder.OpenMetadata();
        try
        {
            return new(file);
        }
        catch
        {
            file.DisposeAsync().AsTask().GetAwaiter().GetResult();
            throw;
        }
    }

    public Task<GroupStatus> GetStatusAsync() => Group.GetStatusAsync(CancellationToken.None);

    /// <summary>Answers a call of another node. Null if it is not about the metadata's file.</summary>
    public Task<RentedBytes>? Answer(string call, Envelope request) => call switch
    {
        CallNames.OpenImage => OpenImageAsync(request.Read<ImageRequest>()),
        CallNames.ReadImage => _images.ReadAsync(request.Read<ImagePiece>()),
        _ => null,
    };

    /// <summary>Lets another voter lead, so that a planned stop needs no election.</summary>
    public async Task HandOverAsync()
    {
        GroupStatus raft = await GetStatusAsync();
        NodeId[] able = [.. raft.Voters.Where(v => SeatKeeper.IsCurrent(raft, v.Value) && _host.Peers.Any(p => p.Node == v && p.IsAlive))];
        if (raft.Role == Role.Leader && able.Length > 0)
        {
            await Group.TransferLeadershipAsync(able.MaxBy(v => raft.Matches[v]), CancellationToken.None);
        }
    }

    /// <summary>The leader, if it is another node and keeps a majority without this one.</summary>
    public async Task<int?> FindLastingLeaderAsync()
    {
        GroupStatus raft = await GetStatusAsync();
        NodeId[] others = [.. raft.Voters.Where(v => _host.Peers.Any(p => p.Node == v && p.IsAlive))];
        return Group.Leader is { } leader && others.Contains(leader) && 2 * others.Length > raft.Voters.Count ? leader.Value : null;
    }

    /// <summary>Returns <see cref="Tenure"/>. If this node has just won an election, it waits until that begins or another node leads.</summary>
    public async Task<Tenure?> AwaitTenureAsync(CancellationToken ct)
    {
        Task beginning = _beginning.Task;
        if (Volatile.Read(ref _leadsTerm) is not 0 and long term && term != Volatile.Read(ref _begunTerm))
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, _tasks.Stopping);
            await beginning.EndsAsync(either.Token);
        }
        return Tenure;
    }

    /// <summary>Commits a recording that an absent node lacks, if this node leads. It waits for a tenure that is beginning.</summary>
    /// <remarks>Quorum partitions go on without that node, and write no metadata. If it later forms a majority with a copy, both must lack a recording.</remarks>
    public async Task MarkAbsenceAsync(CancellationToken ct)
    {
        if (await AwaitTenureAsync(_tasks.Stopping) is { } tenure)
        {
            await tenure.Sql.WriteAsync(session => session.Execute("UPDATE raft_cluster SET leaderships = leaderships"), ct);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _book.Changed -= FollowRoster;
        lock (_lock)
        {
            _isClosed = true;
        }

        // The stop of the host fails the open requests, for which the loops wait.
        _tasks.Cancel();
        await _host.DisposeAsync();
        await _tasks.StopAsync();
        await (_leading?.StopAsync() ?? Task.CompletedTask);
        _images.Dispose();
        await Tables.DisposeAsync();
    }

    private static bool IsDamage(Exception e) =>
        e is InvalidDataException or DamagedStateException or BrokerException { Code: BrokerErrorCode.DataDamaged or BrokerErrorCode.Internal };

    private static RaftHostOptions OptionsOf(NodeParts node) => new()
    {
        ClusterId = $"{node.Book.Cluster.Id:N}.{node.Book.Cluster.Generation}.{node.Book.Cluster.Recoverer}",
        Node = new(node.Book.Id),
        Listen = new(IPAddress.None, 0),
        Peers = new Dictionary<NodeId, EndPoint>(),
        Tick = node.Book.Options.Tick,
        DefersCommits = true,
        Workers = 1,
        EntryBytesMax = Recorder.EntryBytesMax,
        PendingBytesMax = 2L * Recorder.EntryBytesMax,
        SnapshotAfterBytes = node.Book.Options.SnapshotAfterBytes,
        DiskStallTimeout = TimeSpan.FromSeconds(3),
        Loggers = node.Ports.Loggers,
        LogsRefusals = false,
        FindName = id => node.Book.Roster?.Find(id)?.Name,
    };

    private void AddGroup()
    {
        MetadataMachine machine = new(Tables, _images, new ImageFetcher(Tables, _node.Calls, _book.Id, _tasks), OnLeadershipChanged);
        Group = _host.AddGroup(MetadataMachine.Group, [], machine);
    }

    private void Start()
    {
        _book.Changed += FollowRoster;
        FollowRoster();
        _tasks.Repeat("leadership", _changed, FollowLeadershipAsync);
        AsyncSignal peersChanged = new(_tasks.Clock);
        _host.Network.Changed += peersChanged.Set;
        _tasks.Repeat("mark of an absence", peersChanged, FollowPeersAsync);
        _tasks.Run("Raft host", _ => WatchHostAsync());
        _tasks.Run("watch of the metadata file", WatchFileAsync);
    }

    private async Task<RentedBytes> OpenImageAsync(ImageRequest request) => Replies.Of(await _images.OpenAsync(request));

    private void OnLeadershipChanged(NodeId? leader, long term)
    {
        Volatile.Write(ref _leadsTerm, leader?.Value == _book.Id ? term : 0);
        _changed.Set();
        if (leader?.Value != _book.Id)
        {
            EndBeginning();
        }
        if (leader is { } known && _book.Roster?.Find(known.Value) is { } winner)
        {
            _ = _tasks.Run("news of the leader", _ => AnnounceAsync(winner, term));
        }
        _node.Finder.Doubt();
    }

    // The news cancels the calls to the former leader, whose callers must not continue on Raft's thread.
    private async Task AnnounceAsync(RosterEntry winner, long term)
    {
        await Task.Yield();
        _node.Finder.Follow(new(_book.AddressOf(winner), winner.Id), winner.Name, term);
    }

    private void EndBeginning() => Interlocked.Exchange(ref _beginning, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    // A term has one tenure, because only that one knows which batches are late.
    private async Task<TimeSpan> FollowLeadershipAsync(CancellationToken ct)
    {
        long term = Volatile.Read(ref _leadsTerm);
        if (term != 0 && term == _begunTerm)
        {
            return Timeout.InfiniteTimeSpan;
        }
        _tenure = null;
        await (_leading?.StopAsync() ?? Task.CompletedTask);
        if (term != 0 && !ct.IsCancellationRequested)
        {
            _leading = _tasks.CreateInner();
            _tenure = await Tenure.BeginAsync(term, new(Group, Tables, _book, _node.Greeter, _node.Copies), _leading);
            Volatile.Write(ref _begunTerm, term);
            EndBeginning();
            _node.Finder.Hear(_book.Describe() with { LeadsTerm = term }, _book.Options.Address);
        }
        return Timeout.InfiniteTimeSpan;
    }

    private async Task<TimeSpan> FollowPeersAsync(CancellationToken ct)
    {
        await (_host.Peers.Any(peer => !peer.IsAlive) ? MarkAbsenceAsync(ct) : Task.CompletedTask);
        return Timeout.InfiniteTimeSpan;
    }

    private void FollowRoster()
    {
        lock (_lock)
        {
            if (_isClosed || _host.Completion.IsCompleted)
            {
                return;
            }
            RosterEntry[] seated = [.. (_book.Roster?.Nodes ?? []).Where(n => n.IsSeated && n.State != NodeState.Left)];
            Dictionary<int, string> wanted = seated.Any(n => n.Id == _book.Id) ? seated.Where(n => n.Id != _book.Id).ToDictionary(n => n.Id, _book.AddressOf) : [];
            try
            {
                foreach ((int id, _) in _peers.Except(wanted).ToArray())
                {
                    _peers.Remove(id);
                    _host.RemovePeer(new(id));
                }
                foreach ((int id, string address) in wanted.Except(_peers).ToArray())
                {
                    _host.AddPeer(new(id), EndPointOf(address));
                    _peers.Add(id, address);
                }
            }
            catch (Exception e) when (e is ObjectDisposedException or ArgumentException && _host.Peers.Count == 0)
            {
                // The host has failed and dropped its peers. The watch reports why.
            }
        }
    }

    // Only the caller of a read would learn of the damage, and this node would keep leading.
    private async Task WatchFileAsync(CancellationToken ct)
    {
        if (Tables.File.Damaged is { } damaged)
        {
            _book.Condemn((await damaged.UntilAsync(ct)).Message, _book.DamageAdvice);
        }
    }

    // A restart would vote without the entries that this node has acknowledged. So damage marks the folder first.
    private async Task WatchHostAsync()
    {
        try
        {
            await _host.Completion;
        }
        catch (ReplicaException) when (_host.Network.Identity.IsContradicted)
        {
            _book.Condemn(Verdicts.Contradicted, NodeRefusedException.ChooseHistory);
        }
        catch (ReplicaException e) when (e.InnerException is { } cause && IsDamage(cause))
        {
            _book.Condemn(Explain(cause), _book.DamageAdvice);
        }
        catch (ReplicaException e)
        {
            _tasks.Fail(e);
        }
    }
}
