using System.Diagnostics.Metrics;
using StreamHouse.Client;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Services.Replicas;

namespace StreamHouse.Services.Metrics;

/// <summary>The metrics of quorum partitions. Only a partition's leader reports on it. Collecting them reads memory only.</summary>
internal static class ReplicaMetrics
{
    /// <summary>Registers the metrics. At most <paramref name="seriesMax"/> replicas have a series of their own.</summary>
    public static void Observe(Meter meter, Func<IEnumerable<PartitionWithReplicas>> led, int seriesMax)
    {
        Gauge("partitions.migrating", CountByStep, "Led quorum partitions whose replicas move, by step.");
        Gauge(
            "partitions.under_min_insync", all => [new(all.Count(p => p.IsUnderMinInSync))],
            "Led quorum partitions with fewer replicas in sync than min.insync.replicas.");
        Gauge(
            "partitions.under_replicated", all => [new(all.Count(p => p.Replicas.IsUnderReplicated))],
            "Led quorum partitions with a replica that is not in sync.");
        Gauge("replica.lag", all => WorstLags(all, seriesMax), "Committed records that a replica of a led partition has not synced.");
        Gauge("replicas", CountByAgent, "Replicas of the led partitions, by their agent, zone, role and whether they are in sync.");

        void Gauge(string name, Func<PartitionWithReplicas[], IEnumerable<Measurement<long>>> read, string help) =>
            meter.CreateObservableGauge($"streamhouse.{name}", () => read([.. led()]), unit: null, help);
    }

    private static IEnumerable<Measurement<long>> CountByStep(PartitionWithReplicas[] all) =>
        from step in Enum.GetValues<MoveStep>()
        where step != MoveStep.None
        select new Measurement<long>(all.Count(p => p.Replicas.Step == step), [new("step", step.ToString().ToLowerInvariant())]);

    private static IEnumerable<Measurement<long>> CountByAgent(PartitionWithReplicas[] all) =>
        all.SelectMany(p => p.Replicas.Replicas).CountBy(Labels.Of).Select(same => new Measurement<long>(same.Value, same.Key.ToTags()));

    // Among the replicas in sync, the choice must not depend on the lag. Otherwise each scrape would start new series.
    private static IEnumerable<Measurement<long>> WorstLags(PartitionWithReplicas[] all, int seriesMax) => all
        .SelectMany(p => p.Replicas.Replicas, (p, replica) => (Topic: p.Topic.Name, p.Partition, Replica: replica))
        .Where(r => r.Replica.LagRecords is not null)
        .OrderByDescending(r => r.Replica.IsInSync ? -1 : r.Replica.LagRecords).ThenBy(r => r.Topic, StringComparer.Ordinal).ThenBy(r => r.Partition)
        .Take(seriesMax)
        .Select(r => new Measurement<long>(
            r.Replica.LagRecords!.Value, [new("topic", r.Topic), new("partition", r.Partition), .. Labels.Of(r.Replica).ToTags()]));

    private readonly record struct Labels(string Agent, string Zone, PartitionRole Role, bool IsInSync)
    {
        public static Labels Of(ReplicaInfo replica) => new(replica.Holder.AgentId, replica.Holder.Zone, replica.Role, replica.IsInSync);

        public KeyValuePair<string, object?>[] ToTags() =>
            [new("replica", Agent), new("zone", Zone), new("role", Role.ToString().ToLowerInvariant()), new("in_sync", IsInSync ? "true" : "false")];
    }
}
