using StreamHouse.Broker;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Replication.Routing;

/// <summary>The calls that reach a new leader first. A rehearsal makes them on metadata in memory.</summary>
internal static class FailoverCalls
{
    private static readonly TimeSpan TimeToLive = TimeSpan.FromSeconds(30);

    /// <summary>Creates topics with a name, and returns the leases that it has claimed.</summary>
    public static async Task<IReadOnlyList<Lease>> RunAsync(IClusterMetadata store, string name, IRandomSource random, CancellationToken ct)
    {
        Session me = new(random.NextGuid(), "rehearsal", new Dictionary<string, string>()) { Holder = 1, HolderAddress = "none" };
        TopicDescription topic = new(new(random.NextGuid()), name, 2, Durability.Quorum, TopicConfig.Default, default);
        await store.RegisterSessionAsync(me, TimeToLive, ct);
        await store.CreateQuorumTopicAsync(topic, [ReplicaSet.Found([1]), ReplicaSet.Found([1])], ct);
        await store.CreateTopicAsync(topic with { Id = new(random.NextGuid()), Name = $"{name}-object", Durability = Durability.Object }, ct);
        IReadOnlyList<Lease> rows = (await store.ReadChangesAsync(0, ct)).Leases;
        IReadOnlyList<Lease> taken = await store.TakeQuorumLeasesAsync(
            me.Incarnation, [.. rows.Where(row => row.Partition.Topic == topic.Id).Select(row => new LeaderClaim(row.Partition, row.GroupId, 2))], ct);
        await store.TakeLeasesAsync(me.Incarnation, [.. rows.Select(row => new HeldLease(row.Partition, row.Epoch))], ct);
        await store.ReadOwnerAsync(rows[0].Partition, ct);
        await store.ReadLeasesAsync([.. rows.Select(row => row.Partition)], ct);
        await store.ReadAccessAsync(0, takesChanges: false, ct);
        await store.ReadSchemasAsync(0, ct);
        await store.RenewSessionAsync(me.Incarnation, TimeToLive, new(null, []), ct);
        await store.CloseSessionAsync(me.Incarnation, ct);
        return taken;
    }
}
