using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Rpc.V1;

namespace StreamHouse.FrontEnds.Grpc.Admin;

/// <summary>Serves the cost report of <c>streamhouse.v1.AdminService</c>.</summary>
internal sealed class CostService(IBroker broker)
{
    public async Task<GetCostResponse> GetCostAsync(GetCostRequest request, CancellationToken ct)
    {
        CostReport report = await broker.Server.MeasureCostAsync(request.HasHours ? request.Hours : CostReport.HoursDefault, ct);
        return new GetCostResponse
        {
            FromMs = report.From.ToUnixTimeMilliseconds(),
            ToMs = report.To.ToUnixTimeMilliseconds(),
            Currency = report.Currency,
            Topics = { report.Only(request.HasTopic ? request.Topic : null).Topics.Select(Describe) },
        };
    }

    private static GetCostResponse.Types.Entry Describe(TopicCost cost) => new()
    {
        Topic = cost.Topic,
        Puts = cost.Puts,
        Gets = cost.Gets,
        StoredBytes = cost.StoredBytes,
        CrossZoneBytes = cost.CrossZoneBytes,
        MonthlyPuts = cost.Monthly.Puts,
        MonthlyGets = cost.Monthly.Gets,
        MonthlyStorage = cost.Monthly.Storage,
        MonthlyCrossZone = cost.Monthly.CrossZone,
    };
}
