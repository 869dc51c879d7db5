using StreamHouse.Client;
using StreamHouse.Contracts;

namespace StreamHouse.Services.Insight;

internal static class Costs
{
    /// <summary>Measures the cost of one topic, or of all.</summary>
    public static async Task<CostInfo> MeasureCostAsync(this IBroker broker, int? hours, string? topic, CancellationToken ct)
    {
        CostInfo all = await broker.Server.MeasureCostAsync(hours ?? IServerInfo.CostHoursDefault, ct);
        return topic is null ? all : all with { Topics = [.. all.Topics.Where(t => t.Topic == topic)] };
    }
}
