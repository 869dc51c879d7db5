using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Insight;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Insight;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Services.Inspection;

/// <summary>Shows topics, their partitions and their objects, a page at a time. The front ends demand the rights on a named topic.</summary>
internal sealed class TopicBrowser(IBroker broker, TimeProvider clock, FleetInsight insight)
{
    /// <summary>The most partitions in an object map.</summary>
    public const int MappedPartitionsMax = 32;

    /// <summary>The most slices of one partition in an object map.</summary>
    public const int MappedSlicesMax = 200;

    private readonly TopicSizes _sizes = new(broker, clock);

    /// <summary>Lists all settings of a topic, by name.</summary>
    public static IReadOnlyList<TopicSettingInfo> ListSettings(TopicDescription topic)
    {
        IReadOnlyList<string> unused = TopicSettings.UnusedIn(topic);
        return
        [
            .. TopicSettings.All.Select(s => new TopicSettingInfo(
                s.Name, topic.Config[s.Name], topic.Config.DefaultOf(s.Name), topic.Config.Overrides.ContainsKey(s.Name),
                !unused.Contains(s.Name), s.Description, s.Accepted) { Choices = ChoicesOf(s) }),
        ];
    }

    /// <summary>Finds the topics that the caller may see and whose names contain a text, in upper or lower case.</summary>
    public async Task<FoundTopics> SearchAsync(Caller caller, TopicSearch search, Page page, CancellationToken ct)
    {
        // Many pages of the console ask for the paused topics, and that must not scan the manifest.
        bool needsSizes = !search.OnlyPaused || search.Order == TopicOrder.Size;
        IReadOnlyDictionary<TopicId, long>? sizes = needsSizes ? await _sizes.ReadAsync(ct) : null;
        List<TopicDescription> found = broker.Topics.List()
            .Where(t => !search.OnlyPaused || (t.Config.IsCleanupPaused && caller.May(Right.DescribeTopicSettings, t.Name)))
            .Where(t => t.Name.Contains(search.Text, StringComparison.OrdinalIgnoreCase) && caller.May(Right.DescribeTopic, t.Name)).ToList();

        // The catalog is ordered by name, and the sort is stable.
        IEnumerable<TopicDescription> ordered = search.Order switch
        {
            TopicOrder.Name => found,
            TopicOrder.Size => found.OrderByDescending(t => sizes?.GetValueOrDefault(t.Id)),
            TopicOrder.Partitions => found.OrderByDescending(t => t.Partitions),
            TopicOrder.Traffic => ByTraffic(found, await insight.ReadTopicRatesAsync(caller, [], TopicRate.CountMax, ct)),
            _ => throw new BrokerException(BrokerErrorCode.InvalidRequest, $"{(int)search.Order} is not an order of topics."),
        };
        return new FoundTopics(found.Count, [.. page.Cut(ordered).Select(t => new SizedTopic(t, sizes?.GetValueOrDefault(t.Id)))]);
    }

    /// <summary>Returns the bytes of a topic, or null if they are unknown.</summary>
    public async Task<long?> MeasureAsync(TopicDescription topic, CancellationToken ct) => (await _sizes.ReadAsync(ct))?.GetValueOrDefault(topic.Id);

    public async Task<IReadOnlyList<PartitionRow>> ListPartitionsAsync(TopicDescription topic, Page page, CancellationToken ct)
    {
        IClusterView? cluster = await broker.Cluster.ReadAsync();
        return
        [
            .. (await ReadAsync(topic, page, ct)).Select(p => new PartitionRow(
                p.Partition.Partition, !p.Online ? null : cluster is null ? ClusterNode.UnifiedId : cluster.LeaderOf(p.Partition).Node?.AgentId,
                p.LeaderEpoch, p.LogStartOffset, p.TieredEndOffset, p.HighWatermark, p.LogEndOffset)),
        ];
    }

    /// <summary>Maps a page of partitions.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="page">At most <see cref="MappedPartitionsMax"/> partitions.</param>
    /// <param name="from">Leaves out the slices that end at or below this offset.</param>
    /// <param name="slices">The most slices of each partition. Null means <see cref="MappedSlicesMax"/>.</param>
    /// <param name="ct">Cancels the call.</param>
    public async Task<ObjectMapInfo> MapObjectsAsync(TopicDescription topic, Page page, long from, int? slices, CancellationToken ct)
    {
        if (from < 0 || slices is < 1 or > MappedSlicesMax)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, $"'from' must be 0 or more, and 'slices' from 1 to {MappedSlicesMax}.");
        }
        List<(PartitionStatus Log, IReadOnlyList<SegmentRow> Rows)> lanes = [];
        foreach (PartitionStatus log in await ReadAsync(topic, page, ct))
        {
            IReadOnlyList<SegmentRow> rows =
                await broker.Partitions.ListSegmentsAsync(log.Partition, Math.Max(from, log.LogStartOffset), slices ?? MappedSlicesMax, ct);

            // Slices that were committed after the offsets were read would lie beyond the end.
            lanes.Add((log, [.. rows.Where(row => row.BaseOffset < log.TieredEndOffset)]));
        }
        List<ObjectMapObject> objects =
        [
            .. lanes.SelectMany(lane => lane.Rows).GroupBy(row => row.Key)
                .Select(rows => new ObjectMapObject(rows.Key, rows.First().ObjectBytes, rows.Max(row => row.CommittedAt)))
                .OrderBy(o => o.CommittedAt),
        ];
        Dictionary<string, int> indexes = objects.Index().ToDictionary(o => o.Item.Key, o => o.Index);
        return new ObjectMapInfo(
            topic.Partitions,
            lanes.ConvertAll(lane => new ObjectMapLane(
                lane.Log.Partition.Partition, lane.Log.LogStartOffset, lane.Log.TieredEndOffset, lane.Log.HighWatermark,
                [.. lane.Rows.Select(row => new ObjectMapSlice(row.BaseOffset, row.EndOffset, row.Length, indexes[row.Key]))])),
            objects);
    }

    private static string[] ChoicesOf(TopicSetting setting) => setting.Kind switch
    {
        TopicSettingKind.Flag => ["true", "false"],
        TopicSettingKind.List => [.. setting.Choices, string.Join(',', setting.Choices)],
        _ => [.. setting.Choices],
    };

    private static IEnumerable<TopicDescription> ByTraffic(List<TopicDescription> topics, TopicRates rates)
    {
        Dictionary<string, double> bytes = rates.Topics.ToDictionary(r => r.Topic, r => r.PerSecond.BytesIn + r.PerSecond.BytesOut);
        return topics.OrderByDescending(t => bytes.GetValueOrDefault(t.Name));
    }

    private Task<IReadOnlyList<PartitionStatus>> ReadAsync(TopicDescription topic, Page page, CancellationToken ct) =>
        broker.Partitions.ReadAsync([.. page.Cut(Enumerable.Range(0, topic.Partitions)).Select(p => new TopicPartition(topic.Id, p))], ct);
}
