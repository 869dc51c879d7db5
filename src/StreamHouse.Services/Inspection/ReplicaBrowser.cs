using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Replicas;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Services.Inspection;

/// <summary>Lists quorum partitions with their replicas.</summary>
internal static class ReplicaBrowser
{
    /// <summary>Returns the factor of a topic's first partition, as Kafka's tools do. Null without replicas. Reads memory only.</summary>
    public static int? FactorOf(this IBroker broker, TopicDescription topic) =>
        broker.Cluster.View?.ReplicasOf(new TopicPartition(topic.Id, 0))?.Factor;

    /// <summary>Lists the partitions that this server leads. Reads memory only.</summary>
    public static IEnumerable<PartitionWithReplicas> ListLed(IBroker broker) =>
        from led in broker.Cluster.Replicas?.DescribeLed().AsEnumerable() ?? []
        let topic = broker.Topics.Find(led.Key.Topic)
        where topic is not null
        select new PartitionWithReplicas(topic, led.Key.Partition, led.Value);

    /// <summary>Returns a page of the selected partitions, and counts all. Only the leaders of that page are asked for the lags.</summary>
    public static async Task<ReplicaPage> ListAsync(
        IBroker broker, ReplicaScope scope, Predicate<string> selects, ReplicaFilter filter, Page page, CancellationToken ct)
    {
        // A client that has just started a move must see it.
        IClusterView? view = await broker.Cluster.ReadAsync(isFresh: true);
        bool isOld = broker.Cluster.IsViewOld;
        PartitionWithReplicas[] all =
        [
            .. from found in scope.Expand(broker)
               let replicas = view?.ReplicasOf(found.Id)
               where replicas is not null
               select new PartitionWithReplicas(found.Topic, found.Id.Partition, replicas),
        ];
        PartitionWithReplicas[] selected = [.. all.Where(p => p.Matches(filter) && selects(p.Topic.Name))];
        PartitionWithReplicas[] rows = [.. page.Cut(selected)];
        if (rows.Length > 0 && broker.Cluster.Replicas is { } admin)
        {
            IReadOnlyDictionary<TopicPartition, PartitionReplicas> asked = await admin.DescribeAsync([.. rows.Select(p => p.Id)], ct);
            rows = [.. rows.Select(p => p with { Replicas = asked.GetValueOrDefault(p.Id, p.Replicas) })];
        }
        ReplicaCounts counts = new(all.Length, Count(ReplicaFilter.UnderReplicated), Count(ReplicaFilter.Migrating), Count(ReplicaFilter.Offline));
        IEnumerable<string> active = view?.Holders.Where(h => h.State == HolderState.Active).Select(h => h.AgentId) ?? [];
        string[] agents = [.. active.Except(view?.Nodes.Where(node => node.IsDraining).Select(node => node.AgentId) ?? [])];
        return new ReplicaPage([.. rows.Select(p => isOld ? p.ShowConfirmed() : p.Show())], selected.Length, counts, agents) { IsOld = isOld };

        int Count(ReplicaFilter only) => all.Count(p => p.Matches(only));
    }
}
