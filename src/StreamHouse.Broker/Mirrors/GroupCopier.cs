using StreamHouse.Broker.Async;
using StreamHouse.Broker.Following;
using StreamHouse.Broker.Groups;
using StreamHouse.Broker.Links;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirrors;

/// <summary>Group offsets of a source, and the ends that its running mirrors must reach before the offsets are stored.</summary>
/// <param name="Offsets">None exceeds its partition's end.</param>
/// <param name="Ends">The source's high watermarks after the offsets were read.</param>
/// <param name="Problem">Why the groups of a pattern are unknown.</param>
/// <param name="Unread">For each mirror that lacks the offsets of a group, why.</param>
internal sealed record OffsetSnapshot(
    List<CopiedOffset> Offsets, Dictionary<TopicPartition, long> Ends, string? Problem, Dictionary<TopicId, string> Unread);

/// <summary>
/// Reads the group offsets of a link. A pipeline commits its input after it has written its output. So its offsets wait until all running mirrors
/// have what the source had by then. Thread-safe.
/// </summary>
internal sealed class GroupCopier(LinkServices services, string link, IRemoteLog remote, MirrorViews views, IPartitions partitions)
{
    private const int GroupsAtOnce = 16;
    private const int OffsetsMax = 500_000;
    private const int MetadataLengthMax = 4096;
    private const int CatalogWaitsMax = 50;
    private static readonly TimeSpan CatalogPause = TimeSpan.FromMilliseconds(100);

    private IEnumerable<StoredMirror> Running =>
        services.Book.Rows.Mirrors.Where(m => m.Link.Equals(link, StringComparison.OrdinalIgnoreCase) && IsRunning(m));

    /// <summary>Reads the offsets of some mirrors.</summary>
    /// <param name="isTarget">Chooses those whose offsets are wanted.</param>
    /// <param name="ct">Cancels the call.</param>
    public async Task<OffsetSnapshot> ReadAsync(Func<StoredMirror, bool> isTarget, CancellationToken ct)
    {
        OffsetSnapshot read = await ReadCommitsAsync((await ListRunningAsync(ct)).FindAll(m => m.Groups.Length > 0 && isTarget(m)), ct);
        if (read.Offsets.Count == 0)
        {
            return read;
        }
        await LearnMirrorsAsync(ct);
        Dictionary<TopicPartition, long> ends = await ReadEndsAsync(await ListRunningAsync(ct), ct);
        IEnumerable<CopiedOffset> known = read.Offsets.Where(o => ends.ContainsKey(o.Partition));
        return read with { Offsets = [.. known.Select(o => o with { Offset = Math.Min(o.Offset, ends[o.Partition]) })], Ends = ends };
    }

    /// <summary>Names a mirror that lacks records of the snapshot. Null if the offsets may be stored.</summary>
    /// <returns>Also whether the snapshot is useless, because that mirror no longer runs.</returns>
    public async Task<(string Topic, bool IsUseless)?> FindLaggardAsync(OffsetSnapshot snapshot, CancellationToken ct)
    {
        List<TopicPartition> wanted = [.. snapshot.Ends.Where(end => end.Value > 0).Select(end => end.Key)];
        Dictionary<TopicPartition, long> reached =
            (await partitions.ReadAsync(wanted.FindAll(services.Catalog.Contains), ct)).ToDictionary(p => p.Partition, p => p.HighWatermark);

        // After a promotion, the end of a log says nothing about the copies.
        await services.Book.ReadAsync(ct);
        List<StoredMirror?> lacking =
        [
            .. wanted.Where(p => reached.GetValueOrDefault(p) < snapshot.Ends[p] || !IsRunning(services.Book.FindMirror(p.Topic)))
                .Select(p => p.Topic).Distinct().Select(services.Book.FindMirror),
        ];
        if (lacking.Count == 0)
        {
            return null;
        }
        bool isUseless = !lacking.TrueForAll(IsRunning) || (await views.DescribeAsync(lacking!, ct)).Exists(m => Follower.IsStop(m.State));
        return (services.Catalog.Find(lacking[0]?.Topic ?? default)?.Name ?? "", isUseless);
    }

    private static bool IsRunning(StoredMirror? mirror) => mirror is { IsPaused: false, Divergence: null, Phase: not MirrorPhase.Promoted };

    // The positions of active-active links mean nothing in a mirror.
    private static bool IsStorable(string group) => GroupName.IsValid(group) && !group.Contains('\0', StringComparison.Ordinal)
        && !group.StartsWith(RegionOptions.GroupPrefix, StringComparison.Ordinal);

    // The output may be in a mirror that another process has just created or resumed.
    private async Task LearnMirrorsAsync(CancellationToken ct)
    {
        for (int waits = 0; waits < CatalogWaitsMax; waits++)
        {
            await services.Book.ReadAsync(ct);
            if (Running.All(m => m.AgentGroup != services.AgentGroup || services.Catalog.Find(m.Topic) is not null))
            {
                return;
            }
            await Task.Delay(CatalogPause, services.Clock, ct);
        }
        throw new LinkException("This server does not know the topic of a new mirror yet.");
    }

    private async Task<List<StoredMirror>> ListRunningAsync(CancellationToken ct)
    {
        List<StoredMirror> running = [.. Running];
        HashSet<string> stopped = [.. (await views.DescribeAsync(running, ct)).Where(m => Follower.IsStop(m.State)).Select(m => m.Topic)];
        return running.FindAll(m => services.Catalog.Find(m.Topic) is { } topic && !stopped.Contains(topic.Name));
    }

    private async Task<OffsetSnapshot> ReadCommitsAsync(List<StoredMirror> targets, CancellationToken ct)
    {
        if (targets.Count == 0)
        {
            return new OffsetSnapshot([], [], null, []);
        }
        IReadOnlyList<string>? listed = await remote.ListGroupsAsync(ct);
        string? problem = listed is null && targets.Exists(m => NamePattern.ListNames(m.Groups) is null)
            ? "The source cannot list its groups, so their offsets do not follow. Name them instead of a pattern, as in 'billing|audit'."
            : null;
        Dictionary<string, Func<string, bool>> patterns = targets.Select(m => m.Groups).Distinct().ToDictionary(p => p, NamePattern.Compile);
        List<CopiedOffset> offsets = [];
        Dictionary<TopicId, string> unread = [];
        int failures = 0;
        foreach (string[] groups in (listed ?? [.. patterns.Keys.SelectMany(p => NamePattern.ListNames(p) ?? [])])
            .Where(IsStorable).Distinct().Order(StringComparer.Ordinal).Chunk(GroupsAtOnce))
        {
            foreach ((List<StoredMirror> mirrors, List<CopiedOffset> read, string? failure) in await TaskWaits.AllAsync(groups.Select(TryReadAsync)))
            {
                offsets.AddRange(read);
                if (failure is not null)
                {
                    // So many failures are the source's, and each can take a timeout.
                    mirrors.ForEach(++failures < GroupsAtOnce ? m => unread.TryAdd(m.Topic, failure) : throw new LinkException(failure));
                }
            }
            if (offsets.Count > OffsetsMax)
            {
                throw new LinkException($"The link's groups have more than {OffsetsMax} offsets. Give its mirrors a narrower pattern for groups.");
            }
        }
        return new OffsetSnapshot(offsets, [], problem, unread);

        async Task<(List<StoredMirror>, List<CopiedOffset>, string?)> TryReadAsync(string group)
        {
            List<StoredMirror> mirrors = targets.FindAll(m => patterns[m.Groups](group));
            try
            {
                return (mirrors, await ReadGroupAsync(group, mirrors, ct), null);
            }
            catch (LinkException e)
            {
                return (mirrors, [], Follower.Shorten($"The offsets of the group '{group}' cannot be read. {e.Message}"));
            }
        }
    }

    private async Task<List<CopiedOffset>> ReadGroupAsync(string group, List<StoredMirror> mirrors, CancellationToken ct)
    {
        ILookup<RemotePartition, TopicPartition> local = mirrors
            .SelectMany(m => Enumerable.Range(0, services.Catalog.Find(m.Topic)?.Partitions ?? 0), (mirror, partition) => (mirror, partition))
            .ToLookup(p => new RemotePartition(p.mirror.Source, p.partition), p => new TopicPartition(p.mirror.Topic, p.partition));
        string stored = AgentGroupStore.PrefixOf(services.AgentGroup) + group;
        return local.Count == 0 ? [] :
        [
            .. (await remote.ReadCommitsAsync(group, [.. local.Select(p => p.Key)], ct)).Where(c => c.Offset >= 0).SelectMany(
                c => local[c.Partition],
                (c, partition) => new CopiedOffset(
                    stored, partition, c.Offset,
                    c.Metadata is { Length: <= MetadataLengthMax } text && !text.Contains('\0', StringComparison.Ordinal) ? text : null)),
        ];
    }

    // It asks for the partitions again, because the output may be in one that the mirror does not have yet.
    private async Task<Dictionary<TopicPartition, long>> ReadEndsAsync(List<StoredMirror> running, CancellationToken ct)
    {
        RemoteCluster cluster = await remote.DescribeAsync([.. running.Select(m => m.Source).Distinct()], ct);
        ILookup<string, RemoteTopic> topics = cluster.Topics.ToLookup(t => t.Name);
        List<(RemotePartition Remote, TopicPartition Local)> asked = [];
        foreach (StoredMirror mirror in running)
        {
            if (topics[mirror.Source].FirstOrDefault() is { IsMissing: false } topic
                && HistoryCheck.Compare(mirror, cluster.ClusterId, topic.Id, out _) is null)
            {
                asked.AddRange(topic.Problem is { } problem
                    ? throw new LinkException(problem)
                    : Enumerable.Range(0, topic.Leaders.Count).Select(
                        p => (new RemotePartition(topic.Name, p), new TopicPartition(mirror.Topic, p))));
            }
        }
        List<RemotePartition> distinct = [.. asked.Select(p => p.Remote).Distinct()];
        Dictionary<RemotePartition, long> ends = distinct.Count == 0 ? [] : distinct.Zip(await remote.ReadEndsAsync(distinct, ct)).ToDictionary();
        return asked.ToDictionary(p => p.Local, p => ends[p.Remote]);
    }
}
