using System.Text.Json.Serialization;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Services.Inspection;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Web;

namespace StreamHouse.FrontEnds.Http.Groups;

/// <summary>A page of groups, ordered by id. The next page is the one after the last id.</summary>
internal sealed record LaggingGroups(IReadOnlyList<GroupWithLag> Groups)
{
    /// <summary>Whether other servers have more groups.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Partial { get; init; }
}

/// <summary>A group with the number of its members, its lag, and the history of that lag.</summary>
internal sealed record GroupWithLag(string Group, string State, int Members, long Lag, LagSeries History)
{
    /// <summary>Whether the lag may be larger, because no leader has reported the end of some partition.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Partial { get; init; }
}

/// <summary>A group, the number of its members, and a page of them.</summary>
internal sealed record MemberList(
    string Group, string State, string Protocol, int Generation, int Total, IReadOnlyList<Client.MemberSummary> Members);

/// <summary>The lag and the members of consumer groups, a page at a time.</summary>
internal static class LagEndpoints
{
    public static void MapLag(this RouteGroupBuilder api)
    {
        api.MapGet("/lag", SearchAsync).NeedsLogin()
            .WithSummary("Lists a page of the groups whose ids contain 'search', with their lag and its history.").Produces<LaggingGroups>();
        api.MapGet("/groups/{group}/lag", MeasureAsync).Needs(RightTo.DescribeGroup)
            .WithSummary("Shows the lag of a group in all topics or in one, and with 'history' its last hour.").Produces<LagReport>();
        api.MapGet("/groups/{group}/members", ListMembersAsync).Needs(RightTo.DescribeGroup)
            .WithSummary("Lists a page of a group's members, with their partitions.").Produces<MemberList>();
    }

    private static async Task<IResult> SearchAsync(
        string? search, string? after, string? topic, string? order, int? limit, HttpContext context, IBroker broker)
    {
        bool isByLag = order is null or "name" or "lag" ? order == "lag" : throw Arguments.Invalid($"'order' is '{order}'. It must be name or lag.");
        IReadOnlyList<FoundGroup> found =
            await new GroupBrowser(broker, context.Caller()).SearchAsync(new(search ?? "", after, topic, isByLag), limit, context.RequestAborted);
        return ApiJson.Answer(new LaggingGroups([.. found.Select(Summarize)]) { Partial = !GroupBrowser.ListsAll(broker) });
    }

    private static GroupWithLag Summarize(FoundGroup found) =>
        new(found.Group.Group, $"{found.Group.State}", found.Members, found.Lag, new(found.History.TimesMs, found.History.Total))
        {
            Partial = found.IsPartial,
        };

    private static async Task<IResult> MeasureAsync(
        string group, string? topic, string? order, bool? history, int? skip, int? limit, HttpContext context, IBroker broker)
    {
        if (order is not (null or "partition" or "lag"))
        {
            throw Arguments.Invalid($"'order' is '{order}'. It must be partition or lag.");
        }
        LagQuery query = new(
            topic is null ? null : broker.RequireTopic(topic).Name, order == "lag", history == true,
            history == true ? Page.Of(skip, limit, GroupBrowser.RowsMax) : Page.OrAll(skip, limit));
        return ApiJson.Answer(await new GroupBrowser(broker, context.Caller()).MeasureLagAsync(group, query, context.RequestAborted));
    }

    private static async Task<IResult> ListMembersAsync(string group, int? skip, int? limit, HttpContext context, IBroker broker)
    {
        GroupBrowser browser = new(broker, context.Caller());
        GroupDescription found = await browser.RequireAsync(group, context.RequestAborted);
        IReadOnlyList<Client.MemberSummary> members = browser.ListMembers(found, Page.Of(skip, limit, GroupBrowser.RowsMax));
        return ApiJson.Answer(new MemberList(group, $"{found.State}", found.Protocol, found.Generation, found.Members.Count, members));
    }
}
