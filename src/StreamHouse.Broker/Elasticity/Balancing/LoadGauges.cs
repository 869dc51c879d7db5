using System.Diagnostics.Metrics;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Metadata;
using StreamHouse.Client;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Elasticity.Balancing;

/// <summary>The metrics of this server's load, and of the steps that it has made as the balancer. Thread-safe.</summary>
internal sealed class LoadGauges
{
    private static readonly (BalanceStepKind Action, string Label)[] Actions =
    [
        (BalanceStepKind.MovePartition, "move_partition"), (BalanceStepKind.MoveLeader, "move_leader"), (BalanceStepKind.MoveReplica, "move_replica"),
        (BalanceStepKind.SplitTopic, "split_topic"),
    ];

    private readonly long[] _steps = new long[Actions.Length];

    public void Count(BalanceStepKind action) => Interlocked.Increment(ref _steps[(int)action]);

    public void Observe(BrokerMetrics metrics, LoadMeter meter, ITopicCatalog topics)
    {
        metrics.Observe(ObservedMetric.AgentLoad, () =>
        [
            MetricSample.Of(meter.Last?.Load.LedBytesPerSecond ?? 0, ("kind", "led")),
            MetricSample.Of(meter.Last?.Load.FollowedBytesPerSecond ?? 0, ("kind", "followed")),
        ]);
        metrics.Observe(ObservedMetric.HotPartitions, () => [MetricSample.Of(meter.Last?.HotPartitions ?? 0)]);
        metrics.Observe(ObservedMetric.HotPartitionLoad, () => OfHot(static load => load.BytesPerSecond));
        metrics.Observe(ObservedMetric.LargestKeyShare, () => OfHot(static load => load.Heat!.LargestKeyShare));
        metrics.Observe(
            ObservedMetric.BalancerSteps, () => Actions.Select(a => MetricSample.Of(Volatile.Read(ref _steps[(int)a.Action]), ("action", a.Label))));

        IEnumerable<Measurement<double>> OfHot(Func<MeasuredPartition, double?> read) =>
            from load in meter.Last?.Load.Busiest ?? []
            let topic = topics.Find(load.Partition.Topic)
            where load.Heat is not null && topic is not null && read(load) is not null
            select MetricSample.Of(read(load)!.Value, ("topic", topic.Name), ("partition", load.Partition.Partition));
    }
}
