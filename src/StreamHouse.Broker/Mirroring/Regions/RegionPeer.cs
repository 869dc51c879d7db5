using StreamHouse.Broker.Async;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirroring.Regions;

/// <summary>One other region of an active-active topic: it checks that region's copy, and keeps the positions there. Thread-safe.</summary>
/// <param name="topic">The local topic.</param>
/// <param name="name">The other region, and its link.</param>
/// <param name="own">This region.</param>
/// <param name="ids">Keeps this region's replica id.</param>
/// <param name="services">What all links share.</param>
internal sealed class RegionPeer(TopicId topic, string name, string own, ReplicaIds ids, LinkServices services)
{
    // A group's offsets expire without new commits.
    private static readonly TimeSpan CommitAgain = TimeSpan.FromHours(1);

    private volatile RegionFollower[] _followers = [];
    private long _committedAllAt = services.Clock.GetTimestamp();

    public string Name => name;

    public string Own => own;

    private LogProbe Probe => services.Probe;

    /// <summary>Null if this server lacks the link.</summary>
    public IRemoteLog? Remote => services.Ports.Links.GetValueOrDefault(name);

    public IReadOnlyList<RegionFollower> Followers
    {
        get => _followers;
        set => _followers = [.. value];
    }

    /// <summary>The running <see cref="SyncAsync"/>. For the keeper only.</summary>
    public Task Syncing { get; set; } = Task.CompletedTask;

    /// <summary>See <see cref="FollowerCheck{T}"/>.</summary>
    public static async Task CheckAsync(
        IRemoteLog remote, IRemoteBroker broker, RemoteCluster cluster, List<RegionFollower> followers, CancellationToken ct)
    {
        List<RegionFollower> admitted = [];
        followers.ForEach(follower => follower.IsChecked = false);
        foreach (IGrouping<RegionPeer, RegionFollower>[] peers in followers.GroupBy(f => f.Peer).Chunk(16))
        {
            admitted.AddRange((await TaskWaits.AllAsync(peers.Select(peer => peer.Key.AdmitAsync(cluster, [.. peer], ct)))).SelectMany(list => list));
        }
        await PositionCheck.RunAsync(broker, admitted, followers[0].Peer.Probe, ct);
    }

    /// <summary>Asks the other region about its copy now.</summary>
    public async Task<PeerFacts> ReadFactsAsync(RemoteCluster? described, CancellationToken ct)
    {
        if (Remote is not { } remote || services.Catalog.Find(topic) is not { } local
            || services.Book.FindRegion(topic) is not { Replica: not 0 } row)
        {
            return new PeerFacts(
                MirroringState.Waiting, Remote is null ? LinkServices.ExplainMissing(name) : "This region has not opened the topic yet.");
        }
        described ??= await remote.DescribeAsync([local.Name], ct);
        if (described.Topics.FirstOrDefault(t => t.Name == local.Name) is not { Problem: null } theirs)
        {
            return new PeerFacts(MirroringState.Waiting, $"The other region does not show '{local.Name}'. Create it there with the same settings.");
        }
        IReadOnlyDictionary<string, string> settings = await remote.ReadSettingsAsync(local.Name, ct) ?? new Dictionary<string, string>();
        PeerFacts facts = PeerFacts.Judge(local, row, own, theirs, settings);
        string id = theirs.Id.ToString("D");
        if (facts.Problem is null)
        {
            await services.FollowMasksAsync(local.Name, name, settings, ct);

            // The row must know a region before its records are merged. Otherwise its removal would leave no trace.
            await services.Book.ChangeRegionAsync(
                topic, r =>
                    r.Peers.GetValueOrDefault(name) == id ? r : r with { Peers = new Dictionary<string, string>(r.Peers) { [name] = id } }, ct);
        }
        return facts;
    }

    /// <summary>Notices changes of the other region's copy, and commits the positions.</summary>
    public async Task SyncAsync(CancellationToken ct)
    {
        try
        {
            PeerFacts facts = await ReadFactsAsync(described: null, ct);
            foreach (RegionFollower follower in _followers)
            {
                if (facts.Problem is not null || follower.Reached.Owner != OwnerOf(facts))
                {
                    follower.IsChecked = false;
                }

                // A link that has failed must tell the present reason. Its next check stops it again.
                if (facts.Problem is null || follower.Report.Problem != Follower.Shorten(facts.Problem))
                {
                    follower.Restart();
                }
            }
            if (facts.Problem is null)
            {
                await CommitAsync(OwnerOf(facts), ct);
            }
        }
        catch (Exception e) when (e is LinkException or BrokerException)
        {
            // The fetchers report a source that is away. A partition that has closed has a new leader.
            CommitProblem = e is LinkException ? Follower.Shorten($"The position cannot be stored there. {e.Message}") : null;
        }
    }

    /// <summary>Why the last commit has failed. Tombstones do not expire meanwhile.</summary>
    public string? CommitProblem { get; private set; }

    /// <summary>The owner of the positions in the other region.</summary>
    public PositionOwner OwnerOf(PeerFacts facts) => new(services.Book.FindRegion(topic)?.Replica ?? 0, facts.Replica);

    // Returns the followers that have a position.
    private async Task<List<RegionFollower>> AdmitAsync(RemoteCluster cluster, List<RegionFollower> followers, CancellationToken ct)
    {
        PeerFacts facts;
        try
        {
            facts = await ReadFactsAsync(cluster, ct);
            PositionOwner owner = OwnerOf(facts);
            if (facts.Problem is null && !await TryResumeAsync(followers.FindAll(f => f.Reached.Owner != owner), owner, ct))
            {
                await ids.EndAsync(owner.Reader, followers[0].Writer.Topic, ct);
                return [];
            }
        }
        catch (Exception e) when (e is IOException or BrokerException)
        {
            facts = new PeerFacts(MirroringState.Waiting, e.Message);
        }
        if (facts.Problem is not { } problem)
        {
            return followers;
        }
        followers.ForEach(follower => follower.Stall(facts.State, problem));
        return [];
    }

    private async Task<bool> TryResumeAsync(List<RegionFollower> followers, PositionOwner owner, CancellationToken ct)
    {
        IReadOnlyList<RemoteCommit> stored =
            followers.Count == 0 ? [] : await Remote!.ReadCommitsAsync(RegionOptions.GroupPrefix + own, followers.ConvertAll(f => f.Source), ct);
        ILookup<int, RemoteCommit> commits = stored.ToLookup(c => c.Partition.Partition);
        foreach (RegionFollower follower in followers)
        {
            if (!await PositionCheck.TryResumeAsync(follower, owner, commits[follower.Source.Partition], Probe, ct))
            {
                return false;
            }
        }
        return true;
    }

    private async Task CommitAsync(PositionOwner owner, CancellationToken ct)
    {
        bool isAllDue = services.Clock.GetElapsedTime(_committedAllAt) >= CommitAgain;
        List<(RegionFollower Follower, RegionPosition Position, string Note)> due = [];
        foreach (RegionFollower follower in _followers)
        {
            RegionPosition reached = follower.Reached;
            if (reached.Owner == owner && (isAllDue || reached != follower.Committed) && !follower.IsEnded)
            {
                due.Add((follower, reached, new PositionNote(reached.Last, follower.OwnPrint).Write(owner)));
            }
        }
        foreach ((RegionFollower follower, _, _) in due)
        {
            // A record that changed nothing may rest on a state that is not durable either. So the whole log must be.
            Task durable = follower.Writer.WaitForDurableAsync();
            await durable.EndsAsync(ct);
            ct.ThrowIfCancellationRequested();
            await durable;
        }
        if (due.Count > 0)
        {
            await Remote!.CommitAsync(
                RegionOptions.GroupPrefix + own, due.ConvertAll(d => new RemoteCommit(d.Follower.Source, d.Position.Offset, d.Note)), ct);
            due.ForEach(d => d.Follower.Committed = d.Position);
        }
        (_committedAllAt, CommitProblem) = (isAllDue ? services.Clock.GetTimestamp() : _committedAllAt, null);
    }
}
