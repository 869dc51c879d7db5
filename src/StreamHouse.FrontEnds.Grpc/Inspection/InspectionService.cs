using Grpc.Core;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Grpc.Groups;
using StreamHouse.FrontEnds.Grpc.Security;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Insight;
using StreamHouse.Services.Inspection;
using StreamHouse.Services.Messages;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Settings;

namespace StreamHouse.FrontEnds.Grpc.Inspection;

/// <summary>Serves <c>streamhouse.v1.InspectionService</c>.</summary>
internal sealed class InspectionService(IBroker broker, TimeProvider clock, FleetInsight insight, ServerSettings? settings = null)
    : Rpc.V1.InspectionService.InspectionServiceBase
{
    private readonly TopicBrowser _topics = new(broker, clock, insight);
    private readonly RecordCounts _records = new(broker, clock);

    public override async Task<SearchTopicsResponse> SearchTopics(SearchTopicsRequest request, ServerCallContext context)
    {
        Caller caller = context.Caller();
        TopicSearch search = new(request.Search, (Client.TopicOrder)request.Order, request.OnlyPaused);
        FoundTopics found = await _topics.SearchAsync(caller, search, PageOf(request.Page), context.CancellationToken);
        Dictionary<TopicId, long> records =
            request.WithRecords ? await _records.ReadAsync(found.Topics.Select(t => t.Topic), context.CancellationToken) : [];
        SearchTopicsResponse response = new() { Total = found.Total };
        foreach ((TopicDescription topic, long? bytes) in found.Topics)
        {
            Rpc.V1.SizedTopic message = InspectionMessages.Of(topic, bytes, broker.FactorOf(topic));
            message.Cleanup = caller.May(Right.DescribeTopicSettings, topic.Name) ? InspectionMessages.CleanupOf(topic.Config) : null;
            if (records.TryGetValue(topic.Id, out long count))
            {
                message.Records = count;
            }
            response.Topics.Add(message);
        }
        return response;
    }

    public override async Task<ListPartitionsResponse> ListPartitions(ListPartitionsRequest request, ServerCallContext context)
    {
        TopicDescription topic = await broker.RequireAsync(request.Topic);
        IReadOnlyList<PartitionRow> rows = await _topics.ListPartitionsAsync(topic, PageOf(request.Page), context.CancellationToken);
        return new ListPartitionsResponse
        {
            Topic = InspectionMessages.Of(topic, await _topics.MeasureAsync(topic, context.CancellationToken), broker.FactorOf(topic)),
            Partitions = { rows.Select(AnswerMessages.ToMessage) },
        };
    }

    public override async Task<ListTopicSettingsResponse> ListTopicSettings(ListTopicSettingsRequest request, ServerCallContext context) =>
        new() { Settings = { TopicBrowser.ListSettings(await broker.RequireAsync(request.Topic)).Select(AnswerMessages.ToMessage) } };

    public override async Task<MapObjectsResponse> MapObjects(MapObjectsRequest request, ServerCallContext context) =>
        AnswerMessages.ToMessage(await _topics.MapObjectsAsync(
            await broker.RequireAsync(request.Topic), PageOf(request.Page, TopicBrowser.MappedPartitionsMax), request.FromOffset,
            request.HasSlices ? request.Slices : null, context.CancellationToken));

    public override async Task<SearchGroupsResponse> SearchGroups(SearchGroupsRequest request, ServerCallContext context)
    {
        IReadOnlyList<FoundGroup> found = await new GroupBrowser(broker, context.Caller()).SearchAsync(
            new GroupQuery(request.Search, request.HasAfter ? request.After : null, request.HasTopic ? request.Topic : null, request.ByLag),
            request.HasLimit ? request.Limit : null, context.CancellationToken);
        return new SearchGroupsResponse
        {
            IsComplete = GroupBrowser.ListsAll(broker),
            Groups = { found.Select(InspectionMessages.Of) },
        };
    }

    public override async Task<ListMembersResponse> ListMembers(ListMembersRequest request, ServerCallContext context)
    {
        GroupBrowser browser = new(broker, context.Caller());
        GroupDescription group = await browser.RequireAsync(request.Group, context.CancellationToken);
        IReadOnlyList<Client.WaitingPartitionInfo> waiting =
            await new CheckedSplits(broker, context.Caller()).ListWaitingAsync(group.Group, context.CancellationToken);
        return new ListMembersResponse
        {
            State = GroupOffsetService.StateOf(group.State),
            Protocol = group.Protocol,
            Generation = group.Generation,
            Total = group.Members.Count,
            Members = { browser.ListMembers(group, PageOf(request.Page, GroupBrowser.RowsMax)).Select(AnswerMessages.ToMessage) },
            Waiting = { waiting.Select(AnswerMessages.ToMessage) },
        };
    }

    public override async Task<GetGroupLagResponse> GetGroupLag(GetGroupLagRequest request, ServerCallContext context)
    {
        LagQuery query = new(
            request.HasTopic ? (await broker.RequireAsync(request.Topic)).Name : null, request.ByLag, HasHistory: !request.WithoutHistory,
            PageOf(request.Page, request.WithoutHistory ? GroupBrowser.PlainRowsMax : GroupBrowser.RowsMax));
        return AnswerMessages.ToMessage(
            await new GroupBrowser(broker, context.Caller()).MeasureLagAsync(request.Group, query, context.CancellationToken));
    }

    public override async Task<PreviewResetResponse> PreviewReset(PreviewResetRequest request, ServerCallContext context) =>
        AnswerMessages.ToMessage(await new OffsetResets(broker, context.Caller()).PreviewAsync(
            request.Group, [.. request.Topics.Select(t => new ResetScope { Topic = t.Topic, Partitions = t.Partitions })],
            (ResetTarget)request.Target, request.Value, context.CancellationToken));

    public override async Task<ApplyResetResponse> ApplyReset(ApplyResetRequest request, ServerCallContext context)
    {
        OffsetResets resets = new(broker, context.Caller());
        OffsetMove[] moves =
            [.. request.Moves.Select(m => new OffsetMove { Topic = m.Topic, Partition = m.Partition, From = m.FromOffset, To = m.ToOffset })];
        await (request.Undo
            ? resets.UndoAsync(request.Group, moves, context.CancellationToken) : resets.ApplyAsync(request.Group, moves, context.CancellationToken));
        return new ApplyResetResponse();
    }

    public override Task<ListServerSettingsResponse> ListServerSettings(ListServerSettingsRequest request, ServerCallContext context)
    {
        ListServerSettingsResponse response = new();
        foreach (SettingInForce row in settings?.InForce ?? [])
        {
            ListServerSettingsResponse.Types.Setting setting =
                new() { Name = row.Setting.Key, Source = row.Source, Variable = row.Setting.EnvironmentVariable };
            if (row.Shown is { } value)
            {
                setting.Value = value;
            }
            response.Settings.Add(setting);
        }
        return Task.FromResult(response);
    }

    private static Page PageOf(ListPage? page, int limitMax = Page.LimitMax) =>
        Page.Of(page?.Skip, page is { HasLimit: true } ? page.Limit : null, limitMax);
}
