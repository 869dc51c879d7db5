using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Broker.Topics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirroring.Mirrors;

/// <summary>
/// Follows all of a link but its records: new topics, settings, partitions, group offsets, and the ends of promoted topics' sources. One caller at a
/// time.
/// </summary>
internal sealed class SourceSync(
    LinkServices services, string link, IRemoteLog remote, TopicAdmin topics, PatternFollower patterns, GroupCopier groups, OffsetRounds rounds)
{
    private const int TopicsAtOnce = 16;

    // The schemas of so many masked topics still fit into a response.
    private const int TopicsPerRequest = 64;

    private readonly SourceSeal _seal = new(services, remote);

    /// <summary>Looks at the source once.</summary>
    /// <param name="mirrors">The link's mirrors. Null if another process is the steward.</param>
    /// <param name="ct">Cancels the call.</param>
    public async Task SyncAsync(List<StoredMirror>? mirrors, CancellationToken ct)
    {
        rounds.Follow(mirrors);
        if (mirrors is null)
        {
            await groups.NoteStallsAsync(cluster: null, ct);
            return;
        }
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
            rounds.NoteOutage();
            await groups.NoteStallsAsync(cluster: null, ct);
            return;
        }
        await groups.NoteStallsAsync(cluster, ct);
        await rounds.ReadAsync(ct);
        ILookup<string, RemoteTopic> described = cluster.Topics.ToLookup(t => t.Name);
        foreach (StoredMirror[] some in watched.Chunk(TopicsPerRequest))
        {
            await FollowAsync(Array.ConvertAll(some, m => new Look(m, cluster.ClusterId, described[m.Source].FirstOrDefault())), ct);
        }
    }

    private async Task FollowAsync(Look[] looks, CancellationToken ct)
    {
        // The facts come after the ends. After a failback, the source's ends grow by this topic's own records.
        foreach (Look[] some in looks.Where(look => look is { Mirror.Phase: MirrorPhase.Promoted, HasSource: true }).Chunk(TopicsAtOnce))
        {
            await TaskWaits.AllAsync(some.Select(look => ReadEndsAsync(look, ct)));
        }
        string[] names = [.. looks.Where(look => look.HasSource).Select(look => look.Mirror.Source).Distinct()];
        Dictionary<string, RemoteSettings> settings = names.Zip(await ReadSettingsAsync(names, ct)).ToDictionary();
        foreach (Look[] some in looks.Chunk(TopicsAtOnce))
        {
            await TaskWaits.AllAsync(some.Select(look => FollowAsync(look, settings.GetValueOrDefault(look.Mirror.Source), ct)));
        }
    }

    private async Task<bool> ReadEndsAsync(Look look, CancellationToken ct)
    {
        try
        {
            look.Ends = await remote.ReadEndsAsync([.. look.Topic!.Leaders.Select((_, p) => new RemotePartition(look.Mirror.Source, p))], ct);
            return true;
        }
        catch (LinkException)
        {
            // The row keeps the last known ends.
            return false;
        }
    }

    private async Task<IReadOnlyList<RemoteSettings>> ReadSettingsAsync(string[] names, CancellationToken ct)
    {
        try
        {
            return names.Length == 0 ? [] : await remote.ReadSettingsAsync(names, ct);
        }
        catch (LinkException e)
        {
            return [.. names.Select(_ => new RemoteSettings(null, e.Message))];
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
                if (problem != pattern.Problem)
                {
                    await services.Metadata.TryChangePatternAsync(pattern with { Problem = problem }, ct);
                }
            }
        }
    }

    private async Task<bool> FollowAsync(Look look, RemoteSettings settings, CancellationToken ct)
    {
        StoredMirror mirror = look.Mirror;
        Func<StoredMirror, StoredMirror> change;
        try
        {
            change = mirror.Phase == MirrorPhase.Promoted ? await WatchAsync(look, settings, ct) : await CopyAsync(look, settings, ct);
        }
        catch (Exception e) when (e is LinkException or BrokerException)
        {
            change = row =>
                row.Phase == MirrorPhase.Promoted ? row
                    : row with { SyncProblem = Follower.Shorten($"Settings and new partitions do not follow. {e.Message}") };
        }
        await services.Book.ChangeMirrorAsync(mirror.Topic, row => row.Generation == mirror.Generation ? change(row) : row, ct);
        return true;
    }

    private async Task<Func<StoredMirror, StoredMirror>> CopyAsync(Look look, RemoteSettings answer, CancellationToken ct)
    {
        (StoredMirror mirror, string clusterId, RemoteTopic? topic) = look;
        if (topic is not { Problem: null })
        {
            return static row => row;
        }
        if (HistoryCheck.Compare(mirror, clusterId, topic.Id, out bool isFinal) is { } other)
        {
            return row => isFinal ? row with { Divergence = other } : row;
        }
        IReadOnlyDictionary<string, string>? settings = answer.Require();
        await SourceStarts.FollowAsync(services, mirror, settings, beginsEpoch: false, ct);
        await services.FollowMasksAsync(services.Catalog.Find(mirror.Topic)?.Name, link, settings, ct);

        // The splits come first. A group could read a child too early if the mirror had it as an ordinary partition.
        await SourceSplits.FollowAsync(services, topics, mirror.Topic, settings, ct);
        if (SourceSplits.Cover(settings, topic.Leaders.Count))
        {
            await FollowPartitionsAsync(mirror, topic, ct);
        }
        if (services.Book.FindMirror(mirror.Topic) is { Phase: not MirrorPhase.Promoted })
        {
            await topics.FollowConfigAsync(mirror.Topic, settings, ct);
        }
        string? problem = mirror.Groups.Length > 0 ? rounds.FindProblem(mirror.Topic) : null;
        problem ??= services.Ports.LinkedSchemas?.FindProblem(link, mirror.Source) is { } lack ? Follower.Shorten(lack) : null;
        return row => row with { SyncProblem = problem };
    }

    private Task FollowPartitionsAsync(StoredMirror mirror, RemoteTopic topic, CancellationToken ct) =>
        topic.Leaders.Count > services.Catalog.Find(mirror.Topic)?.Partitions
            ? topics.ApplyAsync(mirror.Topic, present => GrowAsync(present, topic.Leaders.Count), ct)
            : Task.CompletedTask;

    private async Task<TopicDescription> GrowAsync(TopicDescription present, int partitions) =>
        await services.Metadata.GrowMirrorAsync(present.Id, partitions, topics.PlanAdded(present, partitions, lists: null), CancellationToken.None)
            ? present with { Partitions = partitions }
            : present;

    private async Task<Func<StoredMirror, StoredMirror>> WatchAsync(Look look, RemoteSettings settings, CancellationToken ct)
    {
        (StoredMirror mirror, string clusterId, RemoteTopic? topic) = look;
        if (topic is null or { IsMissing: false, Problem: not null })
        {
            return static row => row;
        }
        if (topic.IsMissing || HistoryCheck.Compare(mirror, clusterId, topic.Id, out _) is not null)
        {
            // A failback replaces a topic that has stray records.
            await PassedTopics.NoteEndAsync(services, mirror, ct);
            return static row => row with { IsRetired = true };
        }
        MirrorSource source = new(clusterId, topic, settings.Require());
        if (source.IsMirrorOf(mirror.Topic) && source.Generation > mirror.Generation)
        {
            return static row => row with { IsRetired = true };
        }
        await _seal.RenewAsync(mirror, source, ct);
        return row => look.Ends is not { } ends || row.SourceEnds?.SequenceEqual(ends) == true ? row : row with { SourceEnds = ends };
    }

    /// <summary>A mirror, and what the source has said about its topic in this round.</summary>
    private sealed record Look(StoredMirror Mirror, string ClusterId, RemoteTopic? Topic)
    {
        public bool HasSource => Topic is { Problem: null } && HistoryCheck.Compare(Mirror, ClusterId, Topic.Id, out _) is null;

        /// <summary>The source's high watermarks. Only a promoted mirror asks for them.</summary>
        public IReadOnlyList<long>? Ends { get; set; }
    }
}
