using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Broker.Topics;
using StreamHouse.Client;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirroring.Mirrors;

/// <summary>
/// Runs each link's <see cref="SourceSync"/> and <see cref="Promoter"/>, in one process of the cluster. It is safe if two processes do that for a while.
/// Each has its own loop, so a hanging source stops only its own link. Thread-safe.
/// </summary>
internal sealed class Stewards(
    LinkServices services, Func<bool> isSteward, TopicAdmin topics, IPartitions partitions, PatternFollower patterns, MirrorViews views)
{
    private static readonly TimeSpan StepPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan StepPauseMax = TimeSpan.FromSeconds(1);

    private readonly List<(string Link, AsyncSignal Promotions)> _links =
        [.. services.Ports.Links.Keys.Order(StringComparer.Ordinal).Select(link => (link, new AsyncSignal(services.Clock)))];

    private readonly IReadOnlyList<MirrorInfo>?[] _promoted = new IReadOnlyList<MirrorInfo>?[services.Ports.Links.Count];

    private readonly OffsetRounds?[] _rounds = new OffsetRounds?[services.Ports.Links.Count];

    private readonly List<Promoter> _promoters = [];

    /// <summary>The number of things that the links have noted about promotions and groups.</summary>
    public int Notes => _promoters.Sum(static promoter => promoter.Notes) + _rounds.Sum(static rounds => rounds?.Notes ?? 0);

    /// <summary>The time since the stored group offsets of each running mirror were read. Empty in the other processes.</summary>
    public IEnumerable<(string Topic, string Link, TimeSpan Age)> OffsetAges =>
        from link in _links.Index()
        from copied in _rounds[link.Index]?.CopiedAt ?? Enumerable.Empty<KeyValuePair<TopicId, long>>()
        let topic = services.Catalog.Find(copied.Key)
        where topic is not null
        select (topic.Name, link.Item.Link, services.Clock.GetElapsedTime(copied.Value));

    /// <summary>The promoted mirrors, as last seen. Empty in the other processes.</summary>
    public IEnumerable<MirrorInfo> Promoted => _promoted.SelectMany(link => link ?? []);

    public void Start(CancellationToken ct)
    {
        foreach ((int index, (string link, AsyncSignal promotions)) in _links.Index())
        {
            IRemoteLog remote = services.Ports.Links[link];
            GroupCopier groups = new(services, link, remote, views, partitions);
            OffsetRounds rounds = _rounds[index] = new OffsetRounds(services, groups);
            SourceSync sync = new(services, link, remote, topics, patterns, groups, rounds);
            _ = services.Start(stop => SyncAsync(index, sync, rounds, stop), ct);
            Promoter promoter = new(services, remote, topics, groups, rounds, views, partitions);
            _promoters.Add(promoter);
            _ = services.Start(stop => PromoteAsync(link, promotions, promoter, stop), ct);
        }
    }

    /// <summary>Wakes the links that have a promotion.</summary>
    public void Follow()
    {
        foreach ((string _, AsyncSignal promotions) in _links.Where(l => MirrorsOf(l.Link).Exists(IsPromoting)))
        {
            promotions.Set();
        }
    }

    private static bool IsPromoting(StoredMirror mirror) => mirror.Phase is MirrorPhase.Sealing or MirrorPhase.Unsealing;

    private List<StoredMirror> MirrorsOf(string link) => !isSteward() ? [] :
        [.. services.Book.Rows.Mirrors.Where(m => m.Link.Equals(link, StringComparison.OrdinalIgnoreCase) && services.Catalog.Find(m.Topic) is not null)];

    private async Task SyncAsync(int index, SourceSync sync, OffsetRounds rounds, CancellationToken ct)
    {
        TimeSpan interval = services.Options.SyncInterval;
        for (long began = services.Clock.GetTimestamp(); ; await Task.Delay(interval / 10, services.Clock, ct))
        {
            if (services.Clock.GetElapsedTime(began) >= interval)
            {
                began = services.Clock.GetTimestamp();
                await sync.SyncAsync(isSteward() ? MirrorsOf(_links[index].Link) : null, ct);
                Volatile.Write(
                    ref _promoted[index], await views.DescribeAsync(MirrorsOf(_links[index].Link).FindAll(m => m.Phase == MirrorPhase.Promoted), ct));
            }
            await rounds.StoreAsync(ct);
        }
    }

    // A promotion usually takes a few round trips, but it can wait for days.
    private async Task PromoteAsync(string link, AsyncSignal wake, Promoter promoter, CancellationToken ct)
    {
        await using CancellationTokenRegistration stop = ct.UnsafeRegister(static s => ((AsyncSignal)s!).Set(), wake);
        while (!ct.IsCancellationRequested)
        {
            await wake.WaitAsync(Timeout.InfiniteTimeSpan);
            for (long began = services.Clock.GetTimestamp(); !ct.IsCancellationRequested && MirrorsOf(link).Exists(IsPromoting);)
            {
                await promoter.StepAsync(MirrorsOf(link), ct);
                long ticks = Math.Clamp(services.Clock.GetElapsedTime(began).Ticks / 20, StepPause.Ticks, StepPauseMax.Ticks);
                await Task.Delay(TimeSpan.FromTicks(ticks), services.Clock, ct);
                promoter.KeepOnly(MirrorsOf(link).FindAll(IsPromoting));
            }
        }
    }
}
