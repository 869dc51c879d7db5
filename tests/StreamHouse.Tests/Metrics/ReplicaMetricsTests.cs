using System.Diagnostics.Metrics;
using StreamHouse.Client;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Replicas;

namespace StreamHouse.Tests.Metrics;

public sealed class ReplicaMetricsTests
{
    [Fact]
    public void Ten_thousand_partitions_have_few_series_and_the_lagging_replica_is_among_them()
    {
        // The setting exceeds the factor, which caps it.
        var config = TopicConfig.Parse(new Dictionary<string, string> { ["min.insync.replicas"] = "4" });
        TopicDescription topic = new(default, "t", 10_000, Durability.Quorum, config, default);
        using Meter meter = new("replicas");
        ReplicaMetrics.Observe(meter, () => Enumerable.Range(0, topic.Partitions).Select(Partition), seriesMax: 2);
        List<string> series = [];
        using MeterListener listener = new();
        listener.SetMeasurementEventCallback<long>((gauge, value, tags, _) =>
            series.Add($"{gauge.Name["streamhouse.".Length..]}({string.Join(' ', tags.ToArray().Select(tag => tag.Value))}) {value}"));
        listener.InstrumentPublished = (gauge, _) =>
        {
            if (gauge.Meter == meter)
            {
                listener.EnableMeasurementEvents(gauge);
            }
        };
        listener.Start();

        listener.RecordObservableInstruments();

        series.ShouldBe(
            [
                "partitions.migrating(waiting) 0", "partitions.migrating(copying) 5", "partitions.migrating(switching) 0",
                "partitions.under_min_insync() 1", "partitions.under_replicated() 1",
                "replica.lag(t 9000 c zone-c follower false) 70", "replica.lag(t 0 a zone-a leader true) 0",
                "replicas(a zone-a leader true) 10000", "replicas(b zone-b follower true) 10000",
                "replicas(c zone-c follower true) 9999", "replicas(c zone-c follower false) 1",
            ],
            ignoreOrder: true);

        PartitionWithReplicas Partition(int number) => new(topic, number, new(
            [On("a", PartitionRole.Leader, 0), On("b", PartitionRole.Follower, 0), On("c", PartitionRole.Follower, number == 9000 ? 70 : 0)],
            number < 5 ? MoveStep.Copying : MoveStep.None));

        static ReplicaInfo On(string agent, PartitionRole role, long lag) =>
            new(new(agent[0], agent, agent[0], $"zone-{agent}", ""), role, IsInSync: lag == 0) { LagRecords = lag };
    }
}
