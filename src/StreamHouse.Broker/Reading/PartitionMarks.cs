using StreamHouse.Broker.Async;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Durabilities;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Reading;

/// <summary>Reads the offsets of partitions that other processes lead. The metadata has them, except for the tails of quorum partitions.</summary>
/// <param name="store">The metadata.</param>
/// <param name="cluster">The cluster. Null for a unified server.</param>
/// <param name="clock">Measures the wait for the metadata.</param>
internal sealed class PartitionMarks(ILeaseStore store, ClusterFollower? cluster, TimeProvider clock)
{
    private const long UnknownOffset = -1;

    private static readonly TimeSpan WaitMax = TimeSpan.FromMilliseconds(500);

    /// <summary>Returns the marks of those quorum partitions whose leaders answer.</summary>
    public Func<IEnumerable<TopicPartition>, CancellationToken, Task<IEnumerable<PartitionStatus>>>? AskLeaders { get; init; }

    /// <summary>Replaces the states of partitions that this process does not lead with those of the metadata or the leaders.</summary>
    public async Task<IReadOnlyList<PartitionStatus>> ReadAsync(IReadOnlyList<PartitionStatus> known, CancellationToken ct)
    {
        List<TopicPartition> elsewhere = [.. known.Where(p => !p.Online).Select(p => p.Partition)];
        if (cluster is null || elsewhere.Count == 0)
        {
            return known;
        }
        IReadOnlyList<Lease> leases = await store.ReadLeasesAsync(elsewhere, ct);
        List<Lease> replicated = [.. leases.Where(l => IsReplicated(l, cluster.View))];
        if (replicated.Exists(l => l.Epoch > cluster.View.LeaderOf(l.Partition).Epoch))
        {
            await cluster.TryReadAsync().EndsAsync(ct);
        }
        Dictionary<TopicPartition, PartitionStatus> found = leases.ToDictionary(l => l.Partition, l => StatusOf(l, cluster.View));
        foreach (PartitionStatus reported in AskLeaders is null ? [] : await AskLeaders(replicated.Select(l => l.Partition), ct))
        {
            found[reported.Partition] = reported;
        }
        return [.. known.Select(p => found.GetValueOrDefault(p.Partition, p))];
    }

    /// <summary>
    /// Like <see cref="ReadAsync"/>, but answers without the offsets if the metadata does not respond within 500 ms. Clients that only look for the leaders
    /// can then read on.
    /// </summary>
    public async Task<IReadOnlyList<PartitionStatus>> TryReadAsync(IReadOnlyList<PartitionStatus> known, CancellationToken ct)
    {
        using CancellationTokenSource limit = new(WaitMax, clock);
        await using CancellationTokenRegistration _ = ct.UnsafeRegister(static l => ((CancellationTokenSource)l!).Cancel(), limit);
        try
        {
            return [.. (await ReadAsync(known, limit.Token))
                .Select(static p => p.LacksTail ? p with { HighWatermark = UnknownOffset, LogEndOffset = UnknownOffset } : p)];
        }
        catch (Exception e) when (e is IOException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            // The offsets in the view are those of the last change of the holder.
            return [.. known.Select(p => !p.Online && cluster!.View.FindLease(p.Partition) is { } lease
                ? StatusOf(lease with { LogStartOffset = UnknownOffset, EndOffset = UnknownOffset }, cluster.View) : p)];
        }
    }

    private static bool IsReplicated(Lease lease, ClusterView view) =>
        view.Topics.TryGetValue(lease.Partition.Topic, out TopicDescription? topic) && DurabilityRules.Of(topic.Durability).IsReplicated;

    private static PartitionStatus StatusOf(Lease lease, ClusterView view) => new(
        lease.Partition, lease.Epoch, lease.LogStartOffset, TieredEndOffset: lease.EndOffset, HighWatermark: lease.EndOffset, LogEndOffset: lease.EndOffset,
        TailBytes: 0, Online: lease.Holder is { } holder && view.Find(holder) is not null)
    {
        FirstOpenOffset = lease.FirstOpenOffset, AbortedEndOffset = lease.AbortedEndOffset, LacksTail = IsReplicated(lease, view),
    };
}
