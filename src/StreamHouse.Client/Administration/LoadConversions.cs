using StreamHouse.Rpc.V1;
using static StreamHouse.Client.Administration.Conversions;

namespace StreamHouse.Client.Administration;

/// <summary>Converts the messages of loads and of the balancer to the client's types.</summary>
internal static class LoadConversions
{
    public static LoadsInfo ToInfo(DescribeLoadsResponse loads) => new(
        loads.HotBytesPerSecond,
        [
            .. loads.Agents.Select(
                a => new AgentLoadInfo(a.Agent, a.BytesPerSecond, a.FollowedBytesPerSecond, a.WeightedBytesPerSecond, ToTime(a.ReportedMs))),
        ],
        [
            .. loads.Partitions.Select(p => new PartitionLoadInfo(
                new TopicPartition(p.Topic, p.Partition), p.Agent, p.BytesPerSecond, p.HasHotSinceMs ? ToTime(p.HotSinceMs) : null,
                p.HasLargestKeyShare ? p.LargestKeyShare : null)),
        ]);

    public static BalanceInfo ToInfo(PlanBalanceResponse plan) =>
        new(plan.IsOn, plan.Summary, [.. plan.Planned.Select(ToInfo)], [.. plan.Made.Select(ToInfo)]);

    private static BalanceStepInfo ToInfo(BalanceStep step) => new(
        (BalanceStepKind)step.Action, new TopicPartition(step.Topic, step.Partition), step.FromAgent, step.ToAgent.Length > 0 ? step.ToAgent : null,
        step.BytesPerSecond, step.Reason, step.HasMadeMs ? ToTime(step.MadeMs) : null);
}
