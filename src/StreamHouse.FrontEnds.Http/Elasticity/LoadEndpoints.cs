using StreamHouse.Client;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.FrontEnds.Http.Elasticity;

/// <summary>The routes of loads and of the balancer.</summary>
internal static class LoadEndpoints
{
    public static void Map(RouteGroupBuilder api)
    {
        api.MapGet("/cluster/loads", ListAsync).Needs(RightTo.DescribeLoads)
            .WithSummary("Lists the loads of the agents and of their busiest partitions. 'hot=true' selects the hot ones.").Produces<LoadsInfo>();
        api.MapGet("/cluster/balance", PlanAsync).Needs(RightTo.DescribeLoads)
            .WithSummary("Shows what the balancer would do now, and why it made its last moves.").Produces<BalanceInfo>();
    }

    private static async Task<IResult> ListAsync(string? topic, bool? hot, HttpContext context, CancellationToken ct) =>
        ApiJson.Answer(await context.Changes().Loads.DescribeAsync(topic, hot ?? false, ct));

    private static async Task<IResult> PlanAsync(HttpContext context, CancellationToken ct) =>
        ApiJson.Answer(await context.Changes().Loads.PlanAsync(ct));
}
