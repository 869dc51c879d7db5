using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Elasticity;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records.Partitioning;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Services.Security;

/// <summary>Splits topics for a caller. A split has the right and the quota of added partitions. See <see cref="ISplits"/>.</summary>
internal sealed class CheckedSplits(IBroker broker, Caller caller)
{
    private ISplits Splits => broker.Splits ?? throw new BrokerException(BrokerErrorCode.InvalidPartitions, "This server cannot split topics.");

    public Task<SplitPlan> SplitAsync(TopicDescription topic, string? partitioner, bool dryRun, CancellationToken ct)
    {
        caller.Demand(RightTo.SplitTopic, topic.Name);
        KeyHash? hash = partitioner is null ? null : KeyPartitioners.Parse(partitioner);
        string details = $"from {topic.Partitions} to {2L * topic.Partitions}, partitioner={hash?.Name() ?? "default"}";
        return dryRun ? Splits.SplitAsync(topic.Id, hash, dryRun, ct) : caller.AuditAsync(
            caller.Describe(AuditAction.SplitTopic, topic.Name, details), async () =>
            {
                // A refused split is free, so the quota is checked first and charged afterwards.
                new CheckedBroker(broker, caller).Spend(0);
                SplitPlan plan = await Splits.SplitAsync(topic.Id, hash, dryRun, ct);
                caller.Charge(QuotaKind.Mutations, plan.PartitionsBefore);
                return plan;
            });
    }

    /// <summary>Leaves out the topics that the caller may not describe. The front ends demand the right on the group.</summary>
    public async Task<IReadOnlyList<WaitingPartitionInfo>> ListWaitingAsync(string group, CancellationToken ct)
    {
        try
        {
            return broker.Splits is { } splits
                ? [.. (await splits.ListWaitingAsync(group, ct)).Where(child => caller.May(Right.DescribeTopic, child.Partition.Topic))]
                : [];
        }
        catch (BrokerException e) when (e.Code.IsRetriable())
        {
            // A parent is offline. Operators need the rest of the group's description most at such a time.
            return [];
        }
    }
}

internal readonly partial record struct AuditAction
{
    public static AuditAction SplitTopic => Named();
}
