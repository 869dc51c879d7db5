using Riok.Mapperly.Abstractions;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Insight;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Services.Auditing;
using StreamHouse.Services.Insight;
using V1 = StreamHouse.Rpc.V1;

namespace StreamHouse.Services.Messages;

// The overview, latency, the timeline, costs and the audit log.
internal static partial class AnswerMessages
{
    public static partial V1.GetOverviewResponse ToMessage(this Overview source);

    [MapProperty("Time", "TimeMs")]
    private static partial V1.GetOverviewResponse.Types.Point ToMessage(ActivityPoint source);

    [MapProperty("Role", "IsApi", Use = nameof(IsApi))]
    [MapProperty("Role", "IsCold", Use = nameof(IsCold))]
    private static partial V1.GetOverviewResponse.Types.Server ToMessage(ServerOverview source);

    public static partial V1.FleetHealth ToMessage(this FleetHealth source);

    public static partial V1.TrafficRate ToMessage(this Traffic source);

    public static partial V1.TopicTraffic ToMessage(this TopicRate source);

    public static partial V1.GroupLagTotal ToMessage(this LaggingGroup source);

    public static partial V1.GetLatencyResponse ToMessage(this LatencyReport source);

    [MapProperty("Percentile", "Percentile_")]
    [MapProperty("Ms", "Times")]
    private static partial V1.GetLatencyResponse.Types.Percentile ToMessage(LatencyPercentile source);

    [MapProperty("Time", "TimeMs")]
    [MapProperty("Ms", "Times")]
    private static partial V1.GetLatencyResponse.Types.Point ToMessage(LatencyPoint source);

    [MapProperty("Time", "TimeMs")]
    [MapProperty("Ms", "Times")]
    [MapPropertyFromSource("Partition")]
    private static partial V1.GetLatencyResponse.Types.Slow ToMessage(SlowestAppend source);

    [MapEnumValue(AckDurability.Local, V1.DurabilityReached.LocalFsync)]
    private static partial V1.DurabilityReached ToMessage(AckDurability source);

    [MapProperty("Time", "TimeMs")]
    [MapProperty("From", "FromAgent")]
    public static partial V1.ClusterChange ToMessage(this TimelineEvent source);

    [MapProperty("From", "FromMs")]
    [MapProperty("To", "ToMs")]
    public static partial V1.GetCostResponse ToMessage(this Client.CostInfo source);

    public static partial V1.ListAuditEventsResponse ToMessage(this AuditEntries source);

    [MapProperty("Time", "TimeMs")]
    private static partial V1.ListAuditEventsResponse.Types.Event ToMessage(AuditEntry source);

    [UserMapping(Default = false)]
    private static bool IsApi(string role) => role is "api" or "cold";

    [UserMapping(Default = false)]
    private static bool IsCold(string role) => role == "cold";
}
