using StreamHouse.Client.Administration;
using StreamHouse.Client.Async;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client;

/// <summary>Shows topics, their partitions and their objects, a page at a time. Calls retry like those of <see cref="Admin"/>.</summary>
public sealed class TopicBrowser
{
    private readonly RetryingCaller _caller;

    internal TopicBrowser(RetryingCaller caller) => _caller = caller;

    /// <summary>Finds the topics whose names contain a text, in upper or lower case.</summary>
    /// <param name="search">The text. The empty one finds all topics.</param>
    /// <param name="order">The order.</param>
    /// <param name="skip">The topics before the page.</param>
    /// <param name="limit">The most topics in the page: 1 to 1,000.</param>
    /// <param name="ct">Cancels the call.</param>
    public Task<TopicMatches> SearchAsync(
        string search = "", TopicOrder order = TopicOrder.Name, int skip = 0, int limit = 100, CancellationToken ct = default) =>
        QueryAsync(new TopicQuery { Search = search, Order = order, Skip = skip, Limit = limit }, ct);

    /// <summary>Like <see cref="SearchAsync"/>, but can also count records, or select the topics whose cleanup is paused.</summary>
    public async Task<TopicMatches> QueryAsync(TopicQuery query, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(query);
        SearchTopicsRequest request = new()
        {
            Search = query.Search,
            Order = (SearchTopicsRequest.Types.Order)query.Order,
            Page = new() { Skip = query.Skip, Limit = query.Limit },
            WithRecords = query.WithRecords,
            OnlyPaused = query.OnlyPaused,
        };
        SearchTopicsResponse found = await _caller.CallAsync(InspectionService.SearchTopics, request, isRepeatable: true, ct).OffContext();
        return new TopicMatches(found.Total, [.. found.Topics.Select(InfoOf)]);
    }

    /// <summary>Lists up to 1,000 partitions of a topic, from the number <paramref name="skip"/> on.</summary>
    public async Task<PartitionPage> ListPartitionsAsync(string topic, int skip = 0, int limit = 100, CancellationToken ct = default)
    {
        ListPartitionsRequest request = new() { Topic = topic, Page = new() { Skip = skip, Limit = limit } };
        ListPartitionsResponse page =
            await Admin.AboutAsync(topic, _caller.CallAsync(InspectionService.ListPartitions, request, isRepeatable: true, ct)).OffContext();
        return new PartitionPage(
            Conversions.ToTopic(page.Topic.Topic), page.Topic.HasBytes ? page.Topic.Bytes : null,
            [
                .. page.Partitions.Select(p => new PartitionInfo(
                    p.Partition, p.LeaderEpoch, p.LogStartOffset, p.TieredEndOffset, p.HighWatermark, p.LogEndOffset, p.Leader)),
            ]);
    }

    /// <summary>Lists all settings of a topic by name, with their defaults and what they do.</summary>
    public async Task<IReadOnlyList<TopicSettingInfo>> ListSettingsAsync(string topic, CancellationToken ct = default)
    {
        ListTopicSettingsRequest request = new() { Topic = topic };
        ListTopicSettingsResponse all =
            await Admin.AboutAsync(topic, _caller.CallAsync(InspectionService.ListTopicSettings, request, isRepeatable: true, ct)).OffContext();
        return [.. all.Settings.Select(s => new TopicSettingInfo(s.Name, s.Value, s.DefaultValue, s.IsSet, s.HasEffect, s.Help, s.Accepted)
        {
            Choices = s.Choices.Count > 0 ? s.Choices : [],
        })];
    }

    /// <summary>Shows which objects hold which offsets.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="skip">The first partition.</param>
    /// <param name="limit">The most partitions: 1 to 32.</param>
    /// <param name="fromOffset">Leaves out the slices that end at or below this offset.</param>
    /// <param name="slices">The most slices of each partition: 1 to 200.</param>
    /// <param name="ct">Cancels the call.</param>
    public async Task<ObjectMapInfo> MapObjectsAsync(
        string topic, int skip = 0, int limit = 32, long fromOffset = 0, int slices = 200, CancellationToken ct = default)
    {
        MapObjectsRequest request = new() { Topic = topic, Page = new() { Skip = skip, Limit = limit }, FromOffset = fromOffset, Slices = slices };
        MapObjectsResponse map =
            await Admin.AboutAsync(topic, _caller.CallAsync(InspectionService.MapObjects, request, isRepeatable: true, ct)).OffContext();
        return new ObjectMapInfo(
            map.Total,
            [
                .. map.Partitions.Select(p => new ObjectMapLane(
                    p.Partition, p.LogStartOffset, p.TieredEndOffset, p.HighWatermark,
                    [.. p.Slices.Select(s => new ObjectMapSlice(s.BaseOffset, s.EndOffset, s.Bytes, s.ObjectIndex))])),
            ],
            [.. map.Objects.Select(o => new ObjectMapObject(o.Key, o.Bytes, DateTimeOffset.FromUnixTimeMilliseconds(o.CommittedMs)))]);
    }

    /// <summary>Like <see cref="Admin.GetCostAsync"/>, for one topic. The report has no topic if there is none of this name.</summary>
    public async Task<CostInfo> GetCostAsync(string topic, int hours = 24, CancellationToken ct = default) => Conversions.ToCost(
        await _caller.CallAsync(AdminService.GetCost, new GetCostRequest { Hours = hours, Topic = topic }, isRepeatable: true, ct).OffContext());

    private static TopicWithSize InfoOf(SizedTopic topic) => new(Conversions.ToTopic(topic.Topic), topic.HasBytes ? topic.Bytes : null)
    {
        Records = topic.HasRecords ? topic.Records : null,
        Cleanup = topic.Cleanup is { } cleanup ? InfoOf(cleanup) : null,
    };

    private static TopicCleanupInfo InfoOf(TopicCleanup cleanup) => new(
        cleanup.HasRetentionMs ? cleanup.RetentionMs : null, cleanup.HasRetentionBytes ? cleanup.RetentionBytes : null, cleanup.Compacts,
        cleanup.IsPaused);
}
