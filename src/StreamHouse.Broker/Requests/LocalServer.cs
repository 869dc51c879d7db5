using StreamHouse.Broker.Async;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Monitoring;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Insight;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Requests;

/// <summary>Reports the state of this process.</summary>
internal sealed class LocalServer(
    BrokerOptions options, Leadership leadership, IMetadataStore metadata, IGroupStore groups, HealthMonitor health, LagReader lags,
    IZoneTraffic zones, CostAccounts cost, ActivityHistory activity, LagHistory history,
    Func<BrokerStatus> status, TimeProvider clock, bool forwardsAll) : IServerInfo
{
    private static readonly TimeSpan SpaceWaitMax = TimeSpan.FromSeconds(1);

    private readonly SharedScan<ObjectTotals> _objects = new(metadata.MeasureObjectsAsync, clock);
    private readonly SharedScan<(DeadTotals, long)> _space = new(
        async ct => (await metadata.MeasureDeadBytesAsync(ct), await metadata.MeasureHeldBytesAsync(ct)), clock);

    public Guid Incarnation => leadership.Incarnation;

    public bool ForwardsAll => forwardsAll;

    public IZoneTraffic Zones => zones;

    public BrokerStatus Status => status();

    public ServerLimits Limits { get; } = options.Limits;

    public Task<HealthReport> CheckHealthAsync(CancellationToken ct) => health.CheckAsync(ct);

    public ServerActivity ReadActivity(long afterStep) => activity.Read(afterStep);

    public LagSamples ReadLagHistory(string group, IReadOnlyList<TopicPartition> partitions, Predicate<TopicId> counts) =>
        history.Read(group, partitions, counts);

    public Task<Client.CostInfo> MeasureCostAsync(int hours, CancellationToken ct) =>
        StorageFaults.TranslateAsync(() => cost.MeasureAsync(hours, ct));

    public Task<BrokerUsage> MeasureUsageAsync(CancellationToken ct) => StorageFaults.TranslateAsync(async () =>
    {
        ObjectTotals objects = await _objects.ReadAsync(ct);
        GroupLag lag = await MeasureLagAsync(ct);
        int readers = (await groups.ListGroupsAsync(ct)).Count(group => group.ProtocolType != ServiceProtocol.ProtocolType);
        if (await TryMeasureSpaceAsync(ct) is not ({ } dead, long held))
        {
            return new BrokerUsage(objects.Objects, objects.Bytes, readers, lag);
        }

        // The two scans see different moments.
        long bytes = Math.Max(0, objects.Bytes - dead.UnprunedBytes);
        return new BrokerUsage(objects.Objects, bytes, readers, lag)
        {
            DeadBytes = Math.Min(bytes, dead.SharedBytes),
            HeldBytes = held + dead.UnprunedBytes,
        };
    });

    private async Task<GroupLag> MeasureLagAsync(CancellationToken ct)
    {
        GroupLag sum = default;
        await lags.ReadAsync(
            (positions, logs) => sum = positions.GroupBy(position => position.Group, position => position.LagIn(logs[position.Partition]))
                .Aggregate(
                    sum with { IsPartial = sum.IsPartial || positions.Exists(position => logs[position.Partition].LacksTail) },
                    (before, group) => before.Add(GroupName.WithoutPrefix(group.Key), group.Sum())),
            ct);
        return sum;
    }

    // A large manifest takes long, and a leader of the metadata that has an older version refuses the calls. Neither is a fault.
    private async Task<(DeadTotals Dead, long Held)?> TryMeasureSpaceAsync(CancellationToken ct)
    {
        using CancellationTokenSource late = new(SpaceWaitMax, clock);
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(ct, late.Token);
        try
        {
            return await _space.ReadAsync(limit.Token);
        }
        catch (Exception e) when (e is OperationCanceledException or BrokerException { Code: BrokerErrorCode.InvalidRequest })
        {
            return null;
        }
    }
}
