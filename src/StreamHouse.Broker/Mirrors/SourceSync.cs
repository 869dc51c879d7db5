using StreamHouse.Broker.Async;
using StreamHouse.Broker.Following;
using StreamHouse.Broker.Links;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Topics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirrors;

/// <summary>
/// Follows all of a link but its records: new topics, settings, partitions, group offsets, and the ends of promoted topics' sources. One caller at a
/// time.
/// </summary>
internal sealed class SourceSync(
    LinkServices services, string link, IRemoteLog remote, TopicAdmin topics, PatternFollower patterns, GroupCopier groups)
{
    private const int TopicsAtOnce = 16;
    private const int QuietIntervals = 3;

    private (OffsetSnapshot Snapshot, long ReadAt)? _pending;
    private string? _laggard;
    private volatile Dictionary<TopicId, long> _copiedAt = [];
    private Dictionary<TopicId, string> _unread = [];
    private string? _groupProblem;

    /// <summary>For each running mirror with groups, when its stored offsets were read, as a timestamp of the clock. Any thread may read it.</summary>
    public IReadOnlyDictionary<TopicId, long> CopiedAt => _copiedAt;

    /// <summary>Looks at the source once.</summary>
    /// <param name="mirrors">The link's mirrors. Null if another process is the steward.</param>
    /// <param name="ct">Cancels the call.</param>
    public async Task SyncAsync(List<StoredMirror>? mirrors, CancellationToken ct)
    {
        if (mirrors is null)
        {
            (_pending, _copiedAt) = (null, []);
            await groups.NoteStallsAsync(cluster: null, ct);
            return;
        }
        _copiedAt = mirrors.Where(m => m is { IsPaused: false, Groups.Length: > 0, Phase: not MirrorPhase.Promoted })
            .ToDictionary(m => m.Topic, m => _copiedAt.GetValueOrDefault(m.Topic, services.Clock.GetTimestamp()));
        await FollowPatternsAsync(ct);
        List<StoredMirror> watched =
            mirrors.FindAll(m => m.Phase == MirrorPhase.Promoted ? !m.IsRetired : m is { IsPaused: false, Divergence: null });
        if (watched.Count == 0)
        {
            return;
        }
        RemoteCluster cluster;
        try
        {
            cluster = await remote.DescribeAsync([.. watched.Select(m => m.Source).Distinct()], ct);
        }
        catch (LinkException)
        {
            // The partitions report it.
            await groups.NoteStallsAsync(cluster: null, ct);
            return;
        }
        await groups.NoteStallsAsync(cluster, ct);
        await ReadGroupsAsync(ct);
        ILookup<string, RemoteTopic> described = cluster.Topics.ToLookup(t => t.Name);
        foreach (StoredMirror[] some in watched.Chunk(TopicsAtOnce))
        {
            await TaskWaits.AllAsync(some.Select(m => FollowAsync(m, cluster.ClusterId, described[m.Source].FirstOrDefault(), ct)));
        }
    }

    /// <summary>Stores the group offsets that were read, if the mirrors have caught up.</summary>
    public async Task StoreGroupsAsync(CancellationToken ct)
    {
        if (_pending is not ({ } snapshot, long readAt))
        {
            return;
        }
        if (snapshot.Offsets.Count > 0 && await groups.FindLaggardAsync(snapshot, ct) is { } laggard)
        {
            (_pending, _laggard) = (laggard.IsUseless ? null : _pending, laggard.Topic);
            return;
        }

        // A warning is stored before the offsets that it is about, and removed after those that end it.
        Invariant.Check(
            snapshot.Offsets.TrueForAll(o => o.Offset <= snapshot.Ends[o.Partition]),
            "No copied offset exceeds its source's end.", services.Loops.Latch);
        await WarnAsync(snapshot.Warnings.Where(w => w.Value is not null), ct);
        await (snapshot.Offsets.Count > 0 ? services.Metadata.CopyOffsetsAsync(snapshot.Offsets, ct) : Task.CompletedTask);
        await WarnAsync(snapshot.Warnings.Where(w => w.Value is null), ct);
        _copiedAt = _copiedAt.ToDictionary(
            m => m.Key, m => snapshot.Problem is null && snapshot.Warnings.ContainsKey(m.Key) && !snapshot.Unread.ContainsKey(m.Key) ? readAt : m.Value);
        _pending = null;
    }

    private async Task WarnAsync(IEnumerable<KeyValuePair<TopicId, string?>> warnings, CancellationToken ct)
    {
        foreach ((TopicId topic, string? lines) in warnings)
        {
            await services.Book.ChangeMirrorAsync(topic, row => row.Phase == MirrorPhase.Promoted ? row : row with { GroupWarnings = lines }, ct);
        }
    }

    private async Task ReadGroupsAsync(CancellationToken ct)
    {
        try
        {
            if (_pending is null)
            {
                long readAt = services.Clock.GetTimestamp();
                OffsetSnapshot snapshot = await groups.ReadAsync(static _ => true, ct);
                (_pending, _laggard, _groupProblem, _unread) = ((snapshot, readAt), null, snapshot.Problem, snapshot.Unread);
            }
        }
        catch (LinkException e)
        {
            _groupProblem = Follower.Shorten($"Group offsets do not follow. {e.Message}");
        }
    }

    private async Task FollowPatternsAsync(CancellationToken ct)
    {
        RemoteCluster? cluster = null;
        foreach (StoredPattern pattern in services.Book.Rows.Patterns.Where(
            p => p.AgentGroup == services.AgentGroup && p.Request.Link.Equals(link, StringComparison.OrdinalIgnoreCase)))
        {
            try
            {
                cluster ??= await remote.DescribeAsync(topics: null, ct);
                await patterns.FollowAsync(pattern, remote, cluster, ct);
            }
            catch (LinkException e) when (Follower.Shorten(e.Message) is var problem)
            {
                _ = problem == pattern.Problem || await services.Metadata.TryChangePatternAsync(pattern with { Problem = problem }, ct);
            }
        }
    }

    private async Task<bool> FollowAsync(StoredMirror mirror, string clusterId, RemoteTopic? topic, CancellationToken ct)
    {
        Func<StoredMirror, StoredMirror> change;
        try
        {
            change = mirror.Phase == MirrorPhase.Promoted ? await WatchAsync(mirror, clusterId, topic, ct)
                : await CopyAsync(mirror, clusterId, topic, ct);
        }
        catch (Exception e) when (e is LinkException or BrokerException)
        {
            change = row =>
                row.Phase == MirrorPhase.Promoted ? row : row with { SyncProblem = Follower.Shorten($"Settings do not follow. {e.Message}") };
        }
        await services.Book.ChangeMirrorAsync(mirror.Topic, row => row.Generation == mirror.Generation ? change(row) : row, ct);
        return true;
    }

    private async Task<Func<StoredMirror, StoredMirror>> CopyAsync(StoredMirror mirror, string clusterId, RemoteTopic? topic, CancellationToken ct)
    {
        if (topic is not { Problem: null })
        {
            return static row => row;
        }
        if (HistoryCheck.Compare(mirror, clusterId, topic.Id, out bool isFinal) is { } other)
        {
            return row => isFinal ? row with { Divergence = other } : row;
        }
        IReadOnlyDictionary<string, string>? settings;
        try
        {
            settings = await remote.ReadSettingsAsync(mirror.Source, ct);
        }
        catch (LinkException)
        {
            await FollowPartitionsAsync(mirror, topic, ct);
            throw;
        }

        // The splits come first. A group could read a child too early if the mirror had it as an ordinary partition.
        await SourceSplits.FollowAsync(services, topics, mirror.Topic, settings, ct);
        await FollowPartitionsAsync(mirror, topic, ct);
        if (services.Book.FindMirror(mirror.Topic) is { Phase: not MirrorPhase.Promoted })
        {
            await topics.FollowConfigAsync(mirror.Topic, settings, ct);
        }
        string? problem = mirror.Groups.Length > 0 ? _unread.GetValueOrDefault(mirror.Topic) ?? _groupProblem ?? ExplainWait(mirror) : null;
        problem ??= services.Ports.LinkedSchemas?.FindProblem(link, mirror.Source) is { } lack ? Follower.Shorten(lack) : null;
        return row => row with { SyncProblem = problem };
    }

    private string? ExplainWait(StoredMirror mirror) =>
        _pending is ({ } snapshot, long readAt) && services.Clock.GetElapsedTime(readAt) >= QuietIntervals * services.Options.SyncInterval
        && _laggard is { } laggard && laggard != services.Catalog.Find(mirror.Topic)?.Name
        && snapshot.Offsets.Exists(o => o.Partition.Topic == mirror.Topic && o.Offset >= 0)
            ? $"Group offsets wait until the mirror '{laggard}' has caught up. It may have the output of those groups. If it has none, pause it."
            : null;

    private Task FollowPartitionsAsync(StoredMirror mirror, RemoteTopic topic, CancellationToken ct) =>
        topic.Leaders.Count > services.Catalog.Find(mirror.Topic)?.Partitions
            ? topics.ApplyAsync(mirror.Topic, present => GrowAsync(present, topic.Leaders.Count), ct)
            : Task.CompletedTask;

    private async Task<TopicDescription> GrowAsync(TopicDescription present, int partitions) =>
        await services.Metadata.GrowMirrorAsync(present.Id, partitions, topics.PlanAdded(present, partitions, lists: null), CancellationToken.None)
            ? present with { Partitions = partitions }
            : present;

    private async Task<Func<StoredMirror, StoredMirror>> WatchAsync(StoredMirror mirror, string clusterId, RemoteTopic? topic, CancellationToken ct)
    {
        if (topic is null or { IsMissing: false, Problem: not null })
        {
            return static row => row;
        }
        if (topic.IsMissing || HistoryCheck.Compare(mirror, clusterId, topic.Id, out _) is not null)
        {
            return static row => row with { IsRetired = true };
        }
        IReadOnlyList<long> ends = await remote.ReadEndsAsync([.. topic.Leaders.Select((_, p) => new RemotePartition(topic.Name, p))], ct);

        // The facts come second. After a failback, the source's ends grow by this topic's own records.
        MirrorSource source = new(clusterId, topic, await remote.ReadSettingsAsync(mirror.Source, ct));
        return row => source.IsMirrorOf(mirror.Topic) && source.Generation > mirror.Generation ? row with { IsRetired = true }
            : row.SourceEnds?.SequenceEqual(ends) == true ? row
            : row with { SourceEnds = ends };
    }
}
