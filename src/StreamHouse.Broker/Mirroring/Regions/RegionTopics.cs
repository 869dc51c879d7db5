using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Topics;
using StreamHouse.Client;
using StreamHouse.Contracts.Topics;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Broker.Mirroring.Regions;

/// <summary>The active-active topics of this process. Only the keeper calls <see cref="Follow"/>. Any thread may describe them.</summary>
internal sealed class RegionTopics(LinkServices services, RegionRules rules, StateLoader loader, Action loaded)
{
    private readonly SortedDictionary<Guid, RegionTopic> _topics = [];
    private volatile RegionFollower[] _all = [];

    public LinkReaders<RegionFollower> Readers { get; } = new(RegionPeer.CheckAsync, services);

    public IReadOnlyList<RegionFollower> All => _all;

    public bool IsEmpty => _topics.Count == 0;

    /// <param name="writers">The open writers of active-active topics, in order.</param>
    /// <param name="ct">Ends all work.</param>
    public void Follow(List<PartitionWriter> writers, CancellationToken ct)
    {
        ILookup<Guid, PartitionWriter> led = writers.ToLookup(w => w.Partition.Topic.Value);
        foreach (Guid id in led.Select(topic => topic.Key).Where(id => !_topics.ContainsKey(id)))
        {
            _topics[id] = new RegionTopic(new TopicId(id), services, rules, loader, Readers, loaded);
        }
        foreach ((Guid id, RegionTopic topic) in _topics.ToList())
        {
            topic.Follow([.. led[id]], ct);
            if (topic.IsEmpty && !led.Contains(id))
            {
                _topics.Remove(id);
            }
        }
        _all = [.. _topics.Values.SelectMany(topic => topic.Followers)];
        Readers.Wake();
    }

    /// <summary>Describes the links of some topics, from the stored reports and the fresher ones of this process.</summary>
    public async Task<List<RegionLinkInfo>> DescribeAsync(List<TopicDescription> topics, CancellationToken ct)
    {
        if (topics.Count == 0)
        {
            return [];
        }
        IReadOnlyList<LinkReport> stored = (await services.Metadata.ReadLinkProgressAsync(topics is [{ } only] ? only.Id : null, ct)).Reports;
        DateTimeOffset now = services.Clock.GetUtcNow();
        ILookup<(TopicPartition, string), LinkReport> reports = _all.Where(f => !f.IsEnded).Select(f => f.Report with { ReportedAt = now })
            .Concat(ReportViews.OnOwnClock(stored, services.Clock)).ToLookup(r => (r.Lease.Partition, r.Link));
        return [.. topics.SelectMany(topic => topic.Config.Regions.Where(r => r != rules.FindOwn(topic.Config)), Describe)];

        RegionLinkInfo Describe(TopicDescription topic, string link)
        {
            List<MirrorPartitionInfo> partitions =
            [
                .. Enumerable.Range(0, topic.Partitions).Select(p => reports[(new TopicPartition(topic.Id, p), link)].FirstOrDefault() is { } report
                    ? ReportViews.Show(report, now, services.Options.SyncInterval)
                    : ReportViews.Of(p, MirroringState.Starting, 0, -1)),
            ];
            return new RegionLinkInfo(
                topic.Name, link, topic.Config[TopicConfig.MergeName], ReportViews.Worst(partitions).State, ReportViews.ProblemOf(partitions))
            {
                LagOffsets = partitions.Sum(static p => p.LagOffsets),
                Lag = partitions.Max(static p => p.Lag),
                PartitionCount = partitions.Count,
                Partitions = partitions,
            };
        }
    }
}
