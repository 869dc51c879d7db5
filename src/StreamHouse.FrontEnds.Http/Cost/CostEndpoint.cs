using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Services.Insight;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.FrontEnds.Http.Cost;

/// <summary>Endpoint that reports the cost of each topic.</summary>
internal static class CostEndpoint
{
    public static void MapCost(this RouteGroupBuilder api) => api.MapGet("/cost", MeasureAsync).Needs(RightTo.DescribeCosts)
        .WithSummary("Requests, storage and traffic of each topic in the last 'hours', and what 30 days of them cost.").Produces<CostInfo>();

    private static async Task<IResult> MeasureAsync(int? hours, string? topic, IBroker broker, CancellationToken ct) =>
        ApiJson.Answer(await broker.MeasureCostAsync(hours, topic, ct));
}
