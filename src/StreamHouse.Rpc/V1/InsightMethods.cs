using Grpc.Core;

namespace StreamHouse.Rpc.V1;

// See Methods.cs.
public static partial class InsightService
{
    internal static Method<GetOverviewRequest, GetOverviewResponse> GetOverview => __Method_GetOverview;
    internal static Method<GetHealthRequest, FleetHealth> GetHealth => __Method_GetHealth;
    internal static Method<GetTopicRatesRequest, GetTopicRatesResponse> GetTopicRates => __Method_GetTopicRates;
    internal static Method<GetLatencyRequest, GetLatencyResponse> GetLatency => __Method_GetLatency;
    internal static Method<GetTimelineRequest, GetTimelineResponse> GetTimeline => __Method_GetTimeline;
}
