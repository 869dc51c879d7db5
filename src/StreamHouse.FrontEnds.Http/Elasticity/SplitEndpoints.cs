using StreamHouse.Contracts;
using StreamHouse.Contracts.Elasticity;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.FrontEnds.Http.Elasticity;

/// <summary>The routes of splits.</summary>
internal static class SplitEndpoints
{
    public static void Map(RouteGroupBuilder api)
    {
        api.MapGet("/topics/{topic}/splits", ListAsync).Needs(RightTo.DescribeTopic)
            .WithSummary("Lists the partitions that splits have added, with their parents and split offsets.").Produces<SplitList>();
        api.MapPost("/topics/{topic}/splits", SplitAsync).Needs(RightTo.SplitTopic)
            .WithSummary("Begins to double a topic's partitions, or only checks that it can. It is done when the state is 'active' again.")
            .Accepts<NewSplit>("application/json").Produces<AcceptedSplit>().Produces<AcceptedSplit>(StatusCodes.Status202Accepted);
        api.MapGet("/groups/{group}/allow-unordered", ReadPermissionAsync).Needs(RightTo.DescribeGroupSettings)
            .WithSummary("Says whether a Kafka Streams application may read split topics out of order.").Produces<UnorderedPermission>();
        api.MapPost("/groups/{group}/allow-unordered", ChangePermissionAsync).Needs(RightTo.AlterGroupSettings)
            .WithSummary("Lets a Kafka Streams application join below a split offset, or refuses that again. Its group need not exist.")
            .Accepts<UnorderedPermission>("application/json").Produces(StatusCodes.Status204NoContent);
    }

    private static async Task<IResult> ReadPermissionAsync(string group, IBroker broker)
    {
        await broker.Cluster.ReadAsync(isFresh: true);
        bool isAllowed = broker.Cluster.Settings.Groups.Of(group).GetValueOrDefault(GroupSettings.UnorderedSplitsName) == "true";
        return ApiJson.Answer(new UnorderedPermission { Allowed = isAllowed });
    }

    private static async Task<IResult> ChangePermissionAsync(string group, HttpContext context, CancellationToken ct)
    {
        GroupName.ThrowIfInvalid(group);
        UnorderedPermission body = await JsonBody.ReadAsync<UnorderedPermission>(context);
        await context.Changes().ChangeGroupSettingsAsync(
            group, new Dictionary<string, string?> { [GroupSettings.UnorderedSplitsName] = body.Allowed ? "true" : null }, ct);
        return Results.NoContent();
    }

    private static async Task<IResult> ListAsync(string topic, IBroker broker)
    {
        // Another server may just have begun the split. A client that polls must not take the old state for its end.
        await broker.ReadTopicsAsync();
        return ApiJson.Answer(SplitList.Of(broker.RequireTopic(topic)));
    }

    private static async Task<IResult> SplitAsync(string topic, HttpContext context, IBroker broker, CancellationToken ct)
    {
        NewSplit body = await JsonBody.ReadAsync<NewSplit>(context);
        SplitPlan plan = await context.Changes().Splits.SplitAsync(broker.RequireTopic(topic), body.Partitioner, body.DryRun, ct);
        AcceptedSplit split = new(
            plan.Topic, !body.DryRun, plan.PartitionsBefore, 2 * plan.PartitionsBefore, plan.Partitioner.Name(), plan.SampledKeys, plan.MovedKeys);
        return ApiJson.Answer(split, body.DryRun ? StatusCodes.Status200OK : StatusCodes.Status202Accepted);
    }
}
