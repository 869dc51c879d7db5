using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Durabilities;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Topics;

/// <summary>Applies metadata changes to the topics that this process serves. One caller at a time.</summary>
internal sealed class CatalogSync(
    IMetadataStore metadata, TopicCatalog catalog, LedPartitions partitions, Leadership leadership, bool shared, BrokerMetrics metrics,
    Func<IReadOnlyList<Lease>, CancellationToken, Task> checkTaken)
{
    /// <summary>Serves a topic. A process that leads every partition first takes the leases of those that are new.</summary>
    public async Task OpenAsync(TopicDescription topic)
    {
        // In a cluster, LeaseKeeper takes the leases that are assigned to this process.
        if (!shared)
        {
            Guid me = leadership.Incarnation;
            int present = Enumerable.Range(0, topic.Partitions).Count(p => partitions.Find(new TopicPartition(topic.Id, p)) is not null);
            IReadOnlyList<Lease> leases = await metadata.TakeTopicLeasesAsync(
                topic.Id, me, DurabilityRules.Of(topic.Durability).UsesNodeLog ? partitions.NodeLogId : null, CancellationToken.None);
            metrics.LeasesTaken(leases.Count);
            if (leases.Count < topic.Partitions - present)
            {
                // An earlier attempt took the leases, but its response was lost.
                leases = [.. (await metadata.ListLeasesAsync(CancellationToken.None))
                    .Where(l => l.Partition.Topic == topic.Id && l.Holder == me)];
            }
            await checkTaken(leases, CancellationToken.None);
            partitions.OpenAll(topic, leases);
        }
        if (topic.Splits is not null)
        {
            partitions.Configure(topic);
        }
        catalog.Put(topic);
    }

    /// <summary>Applies a topic's new settings.</summary>
    public void Configure(TopicDescription changed)
    {
        partitions.Configure(changed);
        catalog.Put(changed);
    }

    /// <summary>Stops serving a deleted topic.</summary>
    public void Remove(TopicDescription topic)
    {
        catalog.Remove(topic);
        partitions.CloseDeleted(topic);
    }

    /// <summary>
    /// Reloads all topics from the metadata after a change whose outcome is unknown. Only for a process that leads every partition: other processes
    /// poll the metadata anyway.
    /// </summary>
    public async Task CatchUpAsync(CancellationToken ct)
    {
        List<TopicDescription> topics = [.. (await metadata.ListTopicsAsync(ct)).Where(t => !t.IsHidden)];
        HashSet<TopicId> live = [.. topics.Select(t => t.Id)];
        foreach (TopicDescription gone in catalog.All.Where(t => !live.Contains(t.Id)).ToList())
        {
            Remove(gone);
        }
        foreach (TopicDescription topic in topics)
        {
            TopicDescription? known = catalog.Find(topic.Id);
            if (known is not null && !known.Config.Equals(topic.Config))
            {
                Configure(known with { Config = topic.Config });
            }
            if (known?.Partitions != topic.Partitions || !Equals(known.Splits, topic.Splits))
            {
                await OpenAsync(topic);
            }
        }
    }
}
