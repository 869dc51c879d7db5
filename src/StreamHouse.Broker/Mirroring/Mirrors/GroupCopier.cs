using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Client;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Broker.Mirroring.Mirrors;

/// <summary>Group offsets of a source, and the ends that its running mirrors must reach before the offsets are stored.</summary>
/// <param name="Offsets">None exceeds its partition's end.</param>
/// <param name="Ends">The source's high watermarks after the offsets were read.</param>
/// <param name="Problem">Why the groups of a pattern are unknown.</param>
/// <param name="Unread">For each mirror that lacks the offsets of a group, why.</param>
/// <param name="Warnings">For each mirror whose groups were read, its <see cref="StoredMirror.GroupWarnings"/>.</param>
internal sealed record OffsetSnapshot(
    List<CopiedOffset> Offsets, Dictionary<TopicPartition, long> Ends, string? Problem, Dictionary<TopicId, string> Unread,
    Dictionary<TopicId, string?> Warnings)
{
    /// <summary>The sources of the unpromoted mirrors that lack records, and that the offsets do not wait for.</summary>
    public string[] Passed { get; init; } = [];

    /// <summary>The names in <see cref="StoredMirror.PassedTopics"/> that need no warning any more.</summary>
    public string[] Mended { get; init; } = [];

    /// <summary>The start in each mirror's <see cref="StoredMirror.SourceStart"/> before the offsets were read.</summary>
    public Dictionary<TopicId, string?> SourceStarts { get; init; } = [];

    /// <summary>The settings of the queues among the offsets.</summary>
    public List<SourceQueueSettings> QueueSettings { get; init; } = [];

    public bool HasQueues => Offsets.Exists(o => o.IsOfQueue);

    /// <summary>Leaves out the mirrors of a later snapshot.</summary>
    public OffsetSnapshot Without(OffsetSnapshot later) => this with
    {
        Offsets = Offsets.FindAll(o => !later.Warnings.ContainsKey(o.Partition.Topic)),
        Warnings = Warnings.Where(w => !later.Warnings.ContainsKey(w.Key)).ToDictionary(),
    };
}

/// <summary>
/// Reads the group offsets of a link. A pipeline commits its input after it has written its output. So its offsets wait until all running mirrors
/// have what the source had by then. They pass a mirror that cannot catch up, with a warning. Thread-safe.
/// </summary>
internal sealed class GroupCopier(LinkServices services, string link, IRemoteLog remote, MirrorViews views, IPartitions partitions)
{
    /// <summary>The longest time for which one mirror delays the offsets of the others.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private const int CatalogWaitsMax = 50;
    private static readonly TimeSpan CatalogPause = TimeSpan.FromMilliseconds(100);

    private Dictionary<TopicId, long> _waitingSince = [];
    private volatile HashSet<TopicId> _stalled = [];

    private IEnumerable<StoredMirror> All => services.Book.Rows.Mirrors.Where(m => m.Link.Equals(link, StringComparison.OrdinalIgnoreCase));

    /// <summary>The number of things that it has noted about waiting mirrors.</summary>
    public int Notes => _waitingSince.Count + _stalled.Count;

    /// <summary>Forgets the stalls of deleted mirrors. It has the same caller as <see cref="NoteStallsAsync"/>.</summary>
    public void ForgetDeleted()
    {
        _waitingSince = _waitingSince.Where(m => services.Catalog.Find(m.Key) is not null).ToDictionary();
        _stalled = [.. _stalled.Where(topic => services.Catalog.Find(topic) is not null)];
    }

    /// <summary>Notes the mirrors whose sources are deleted, or that have long waited while the source has answered. One caller at a time.</summary>
    /// <param name="cluster">Describes the sources of all running mirrors. Null if the source is away.</param>
    /// <param name="ct">Cancels the call.</param>
    public async Task NoteStallsAsync(RemoteCluster? cluster, CancellationToken ct)
    {
        if (cluster is null)
        {
            _waitingSince = [];
            return;
        }
        HashSet<string> deleted = [.. cluster.Topics.Where(t => t.IsMissing).Select(t => t.Name)];
        List<(StoredMirror Mirror, MirrorInfo Status)> waiting =
            (await DescribeAsync([.. All.Where(IsRunning)], ct)).FindAll(m => m.Status.Partitions.Any(p => p.State == MirroringState.Waiting));
        _waitingSince = waiting.ToDictionary(m => m.Mirror.Topic, m => _waitingSince.GetValueOrDefault(m.Mirror.Topic, services.Clock.GetTimestamp()));
        _stalled =
        [
            .. waiting.Select(m => m.Mirror)
                .Where(m => deleted.Contains(m.Source) || services.Clock.GetElapsedTime(_waitingSince[m.Topic]) >= Patience).Select(m => m.Topic),
        ];
    }

    /// <summary>Reads the offsets of some mirrors.</summary>
    /// <param name="isTarget">Chooses those whose offsets are wanted.</param>
    /// <param name="slow">The running mirrors that the offsets pass.</param>
    /// <param name="ct">Cancels the call.</param>
    public async Task<OffsetSnapshot> ReadAsync(Func<StoredMirror, bool> isTarget, HashSet<TopicId> slow, CancellationToken ct)
    {
        List<StoredMirror> targets =
            [.. (await DescribeAsync([.. All], ct)).Where(Counts).Select(m => m.Mirror).Where(m => m.Groups.Length > 0 && isTarget(m))];
        Dictionary<TopicId, string?> starts = All.ToDictionary(m => m.Topic, m => ServerStarts.StartOf(m.SourceStart));
        SourceGroups groups = await SourceGroups.ReadAsync(services, remote, targets, ct);
        if (groups.Offsets.Count == 0)
        {
            return Warn(new OffsetSnapshot([], [], groups.Problem, groups.Unread, []), groups, targets, topics: null, []);
        }
        await LearnMirrorsAsync(ct);
        List<(StoredMirror Mirror, MirrorInfo Status)> all = await DescribeAsync([.. All], ct);
        Dictionary<TopicPartition, long> ends = await ReadEndsAsync([.. all.Where(Counts).Select(m => m.Mirror)], ct);
        HashSet<TopicId> awaited = [.. ends.Keys.Select(p => p.Topic)];
        List<(StoredMirror Mirror, MirrorInfo Status)> lacking =
        [
            .. await ListLackingAsync(all.FindAll(m => !awaited.Contains(m.Mirror.Topic) && !slow.Contains(m.Mirror.Topic)), ct),
            .. all.Where(m => slow.Contains(m.Mirror.Topic)),
        ];
        HashSet<string>? topics = groups.Topics.Count == 0 ? null : [.. (await remote.DescribeAsync(topics: null, ct)).Topics.Select(t => t.Name)];
        List<CopiedOffset> known =
            [.. groups.Offsets.Where(o => ends.ContainsKey(o.Partition)).Select(o => o with { Offset = Math.Min(o.Offset, ends[o.Partition]) })];
        targets.RemoveAll(m => !awaited.Contains(m.Topic));
        List<SourceQueueSettings> queues = await QueueSettingsCopier.ReadAsync(remote, known, ct);
        OffsetSnapshot snapshot = new(DeadRecordCopier.Attach(services, known, queues, targets), ends, groups.Problem, groups.Unread, [])
        {
            SourceStarts = starts,
            QueueSettings = queues,
        };
        return Warn(snapshot, groups, targets, topics, lacking);

        bool Counts((StoredMirror Mirror, MirrorInfo Status) one) => IsAwaited(one) && !slow.Contains(one.Mirror.Topic);
    }

    /// <summary>Ends a sentence about offsets that wait for a mirror.</summary>
    public string ExplainWait(TopicId laggard) => $"wait until the mirror '{services.Catalog.Find(laggard)?.Name}' has caught up. "
        + "It may have the output of those groups. If it has none, pause it.";

    /// <summary>Lists the mirrors that lack records of the snapshot. If there are none, the offsets may be stored.</summary>
    /// <returns>Also whether the snapshot is useless, because one of them no longer runs, or may have copied another history.</returns>
    public async Task<(List<TopicId> Mirrors, bool IsUseless)> FindLaggardsAsync(OffsetSnapshot snapshot, CancellationToken ct)
    {
        Invariant.Check(
            snapshot.Offsets.Count == 0 || snapshot.Ends.Count > 0,
            "Offsets are copied only with the ends that they wait for.", services.Loops.Latch);
        List<TopicPartition> wanted = [.. snapshot.Ends.Where(end => end.Value > 0).Select(end => end.Key)];
        Dictionary<TopicPartition, long> reached =
            (await partitions.ReadAsync(wanted.FindAll(services.Catalog.Contains), ct)).ToDictionary(p => p.Partition, p => p.HighWatermark);

        // After a promotion, the end of a log says nothing about the copies.
        await services.Book.ReadAsync(ct);
        List<TopicId> lacking =
        [
            .. wanted.Where(p => reached.GetValueOrDefault(p) < snapshot.Ends[p] || !IsRunning(services.Book.FindMirror(p.Topic)))
                .Select(p => p.Topic).Distinct(),
        ];
        if (lacking.Count == 0)
        {
            // A source that has started meanwhile may have come back from a copy. The mirrors then have other records at these offsets.
            List<TopicId> restarted = [.. wanted.Select(p => p.Topic).Distinct().Where(HasNewStart)];
            return (restarted, restarted.Count > 0);
        }
        List<StoredMirror?> rows = lacking.ConvertAll(services.Book.FindMirror);
        return (lacking, !rows.TrueForAll(IsRunning) || !(await DescribeAsync(rows!, ct)).TrueForAll(IsAwaited));

        bool HasNewStart(TopicId mirror) => snapshot.SourceStarts.TryGetValue(mirror, out string? start)
            && start != ServerStarts.StartOf(services.Book.FindMirror(mirror)?.SourceStart);
    }

    private static bool IsRunning(StoredMirror? mirror) => mirror is { IsPaused: false, Divergence: null, Phase: not MirrorPhase.Promoted };

    private bool IsAwaited((StoredMirror Mirror, MirrorInfo Status) one) => IsRunning(one.Mirror) && !Follower.IsStop(one.Status.State)
        && !(_stalled.Contains(one.Mirror.Topic) && one.Status.Partitions.Any(p => p.State == MirroringState.Waiting));

    // The source's topics are null if no group has an offset.
    private OffsetSnapshot Warn(
        OffsetSnapshot snapshot, SourceGroups groups, List<StoredMirror> targets, HashSet<string>? topics,
        List<(StoredMirror Mirror, MirrorInfo Status)> lacking)
    {
        ILookup<string, StoredMirror> mirrors = All.Where(m => m.AgentGroup == services.AgentGroup).ToLookup(m => m.Source);
        string[] passed = [.. lacking.Where(m => m.Mirror.Phase != MirrorPhase.Promoted).Select(m => m.Mirror.Source)];
        ILookup<bool, string> byLoss = targets.SelectMany(PassedTopics.Of).Distinct()
            .ToLookup(name => topics?.Contains(name) != false && mirrors[name].All(m => m.IsRetired));
        return snapshot with
        {
            Warnings = Warnings.OfGroups(groups, targets, mirrors, topics ?? [], lacking.ConvertAll(m => m.Status.Topic), [.. byLoss[true]]),
            Passed = passed,

            // The name of a forced mirror is noted just before its row ends.
            Mended = topics is null ? [] : [.. byLoss[false].Except(passed).Where(name => !mirrors[name].Any(m => m.IsForced && !m.IsRetired))],
        };
    }

    // The output may be in a mirror that another process has just created or resumed.
    private async Task LearnMirrorsAsync(CancellationToken ct)
    {
        for (int waits = 0; waits < CatalogWaitsMax; waits++)
        {
            await services.Book.ReadAsync(ct);
            if (All.Where(IsRunning).All(m => m.AgentGroup != services.AgentGroup || services.Catalog.Find(m.Topic) is not null))
            {
                return;
            }
            await Task.Delay(CatalogPause, services.Clock, ct);
        }
        throw new LinkException("This server does not know the topic of a new mirror yet.");
    }

    private async Task<List<(StoredMirror Mirror, MirrorInfo Status)>> DescribeAsync(List<StoredMirror> mirrors, CancellationToken ct) =>
    [
        .. mirrors.Join(await views.DescribeAsync(mirrors, ct), m => services.Catalog.Find(m.Topic)?.Name, s => s.Topic, (m, s) => (m, s)),
    ];

    // A mirror that does not run knows only an old end of its source. The last end of a deleted source stays unknown.
    private async Task<List<(StoredMirror Mirror, MirrorInfo Status)>> ListLackingAsync(
        List<(StoredMirror Mirror, MirrorInfo Status)> passed, CancellationToken ct)
    {
        ILookup<TopicId, KeyValuePair<TopicPartition, long>> ends = await TryReadEndsAsync(m => m.Mirror.Phase != MirrorPhase.Promoted);

        // After a forced promotion, the source's producers go on. The stray offsets show that only after the next round.
        ILookup<TopicId, KeyValuePair<TopicPartition, long>> forced =
            await TryReadEndsAsync(m => m is { Mirror: { Phase: MirrorPhase.Promoted, IsForced: true, IsRetired: false }, Status.StrayOffsets: 0 });
        return passed.FindAll(m => m.Mirror.Phase == MirrorPhase.Promoted
            ? m.Status.StrayOffsets > 0 || Exceed(forced[m.Mirror.Topic], m.Status)
                || (m.Mirror is { IsForced: true, IsRetired: false } && !forced.Contains(m.Mirror.Topic))
            : !ends.Contains(m.Mirror.Topic) || Follower.IsStop(m.Status.State) || Exceed(ends[m.Mirror.Topic], m.Status));

        static bool Exceed(IEnumerable<KeyValuePair<TopicPartition, long>> there, MirrorInfo status) =>
            there.Any(end => end.Value > (status.Partitions.ElementAtOrDefault(end.Key.Partition)?.Offset ?? 0));

        async Task<ILookup<TopicId, KeyValuePair<TopicPartition, long>>> TryReadEndsAsync(
            Predicate<(StoredMirror Mirror, MirrorInfo Status)> isAsked)
        {
            Dictionary<TopicPartition, long> read = [];
            try
            {
                read = await ReadEndsAsync(passed.FindAll(isAsked).ConvertAll(m => m.Mirror), ct);
            }
            catch (LinkException)
            {
                // Their ends stay unknown.
            }
            return read.ToLookup(end => end.Key.Topic);
        }
    }

    // It asks for the partitions again, because the output may be in one that the mirror does not have yet.
    private async Task<Dictionary<TopicPartition, long>> ReadEndsAsync(List<StoredMirror> running, CancellationToken ct)
    {
        if (running.Count == 0)
        {
            return [];
        }
        RemoteCluster cluster = await remote.DescribeAsync([.. running.Select(m => m.Source).Distinct()], ct);
        ILookup<string, RemoteTopic> topics = cluster.Topics.ToLookup(t => t.Name);
        List<(RemotePartition Remote, TopicPartition Local)> asked = [];
        foreach (StoredMirror mirror in running)
        {
            if (topics[mirror.Source].FirstOrDefault() is { IsMissing: false } topic
                && HistoryCheck.Compare(mirror, cluster.ClusterId, topic.Id, out _) is null)
            {
                asked.AddRange(topic.Problem is { } problem
                    ? throw new LinkException($"They wait for '{mirror.Source}'. {problem}")
                    : Enumerable.Range(0, topic.Leaders.Count).Select(
                        p => (new RemotePartition(topic.Name, p), new TopicPartition(mirror.Topic, p))));
            }
        }
        List<RemotePartition> distinct = [.. asked.Select(p => p.Remote).Distinct()];
        Dictionary<RemotePartition, long> ends = distinct.Count == 0 ? [] : distinct.Zip(await remote.ReadEndsAsync(distinct, ct)).ToDictionary();
        return asked.ToDictionary(p => p.Local, p => ends[p.Remote]);
    }
}
