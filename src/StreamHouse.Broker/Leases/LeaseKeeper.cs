using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Durabilities;
using StreamHouse.Broker.Groups;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Topics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Leases;

/// <summary>
/// Makes this process lead the partitions that are assigned to it. It follows the cluster's topics and leases, takes free leases, closes partitions whose
/// lease is lost, and hands over those that are assigned to others. Safety does not depend on this: a process without the lease is fenced when it commits.
/// </summary>
internal sealed class LeaseKeeper(
    ILeaseStore store, ClusterFollower cluster, ClusterMembership options, Leadership leadership, TopicCatalog catalog, TopicCatalog hidden,
    LedPartitions partitions, GroupShards groups, HandOver handOver, BrokerMetrics metrics, TimeProvider clock, ILogger logger)
    : ILeasedPartitions
{
    /// <summary>How often to look for a partition that another process is about to hand over.</summary>
    private static readonly TimeSpan ExpectingInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>The process stops expecting partitions if the cluster has not changed for this long.</summary>
    private static readonly TimeSpan ExpectingMax = TimeSpan.FromSeconds(5);

    private volatile ClusterView _applied = ClusterView.Unknown;
    private Assignment _assignment = new(ClusterView.Unknown);

    // The leases that may need a step, with their assigned processes. Each scan walks them. Quorum partitions are never among them.
    private volatile ImmutableDictionary<TopicPartition, ClusterNode?> _unsettled = ImmutableDictionary<TopicPartition, ClusterNode?>.Empty;
    private long _assignedAt = clock.GetTimestamp();
    private long _appliedAt = clock.GetTimestamp();
    private bool _expects;

    /// <summary>Checks the database before leases are taken. A new epoch in restored metadata would hide the lost records from the repair.</summary>
    public required Func<CancellationToken, Task> CheckDatabase { get; init; }

    /// <summary>Checks leases that were just taken, before their partitions open.</summary>
    public required Func<IReadOnlyList<Lease>, CancellationToken, Task> CheckTaken { get; init; }

    /// <summary>The view that the topics and leases of this process are based on.</summary>
    public ClusterView Applied => _applied;

    /// <summary>The state of each partition, and when that state began.</summary>
    public AssignmentHistory History { get; } = new(clock);

    /// <summary>Time until the next read of the cluster. Short while partitions move to or from this process.</summary>
    public TimeSpan Interval =>
        clock.GetElapsedTime(_appliedAt) < ExpectingMax && (_expects || HoldsAssignedToOthers) ? ExpectingInterval : options.ScanInterval;

    /// <summary>Whether this process leads partitions that are assigned to others.</summary>
    public bool HoldsMovable => HoldsAssignedToOthers || OpenPartitions.Any(
        p => _applied.FindLease(p.Partition) is { } row && ReplicaViews.ChooseLeader(_applied, row) is { } node
            && node.Incarnation != leadership.Incarnation);

    /// <summary>Applies the newest view of the cluster. One caller at a time.</summary>
    public void Follow()
    {
        if (cluster.ViewWithOwnChanges is { } view && view != _applied)
        {
            Follow(view);
            CloseLost(view);
            Assign(view);
            groups.Follow();
        }
        Review(_applied, partitions.TakeClosed());
    }

    /// <summary>Applies the newest view of the cluster, and takes the free leases that are assigned to this process. One caller at a time.</summary>
    public async Task TakeAsync(CancellationToken ct)
    {
        Follow();
        ClusterView view = _applied;
        Guid me = leadership.Incarnation;
        List<HeldLease> wanted = [.. UnsettledIn(view).Where(l => IsDue(view, l, me)).Select(l => new HeldLease(l.Partition, l.Epoch))];
        if (wanted.Count > 0)
        {
            long began = clock.GetTimestamp();
            await CheckDatabase(ct);
            IReadOnlyList<Lease> taken = await store.TakeLeasesAsync(me, wanted, ct);
            await CheckTaken(taken, ct);
            Lead(taken, me);

            // A hand-over removes the holder from the lease. The end of a session does not.
            metrics.LeasesOpened(clock.GetElapsedTime(began), taken.Count(l => view.FindLease(l.Partition)?.Holder is { } last && last != me));
            groups.Follow();
            await cluster.ReadAsync();
        }
        _expects = UnsettledIn(view).Any(l => IsAssigned(l.Partition, me) && l.Holder != me);
    }

    /// <summary>Hands over the partitions that other processes should lead.</summary>
    /// <param name="canWrite">See <see cref="HandOver.RunAsync(ILookup{ClusterNode, PartitionWriter}, Guid, bool, CancellationToken)"/>.</param>
    /// <param name="ct">Cancels the call.</param>
    /// <returns>Whether partitions are left.</returns>
    public async Task<bool> HandOverAsync(bool canWrite, CancellationToken ct)
    {
        if (clock.GetElapsedTime(_assignedAt) < options.SettleTime + options.ScanIntervalMax)
        {
            // The successors may not know yet that they should take the partitions, which would have no leader until then.
            return false;
        }
        Guid me = leadership.Incarnation;
        ImmutableDictionary<TopicPartition, ClusterNode?> assigned = _unsettled;
        ILookup<ClusterNode, PartitionWriter> moving = (HoldsAssignedToOthers ? LeasedPartitions : [])
            .Where(p => assigned.GetValueOrDefault(p.Partition) is { } node && node.Incarnation != me && !handOver.HasMissed(node.Incarnation))
            .ToLookup(p => assigned[p.Partition]!);
        return await handOver.RunAsync(moving, me, canWrite, ct);
    }

    /// <inheritdoc/>
    public void CloseAllBut(IReadOnlyList<Lease> held)
    {
        HashSet<HeldLease> kept = [.. held.Select(l => new HeldLease(l.Partition, l.Epoch))];
        foreach (PartitionWriter partition in OpenPartitions.Where(p => !kept.Contains(new HeldLease(p.Partition, p.Epoch))))
        {
            partition.Close(BrokerErrorCode.Fenced, "This process has lost the partition's lease. Retry with the partition's new leader.");
        }
    }

    private IEnumerable<PartitionWriter> OpenPartitions => partitions.All.Where(p => p.IsOpen);

    // The replica of a quorum partition moves and closes its writer itself.
    private IEnumerable<PartitionWriter> LeasedPartitions => partitions.Unreplicated.Where(p => p.IsOpen);

    private bool HoldsAssignedToOthers =>
        _unsettled.Any(u => u.Value is { } node && node.Incarnation != leadership.Incarnation && FindOpen(u.Key) is not null);

    private PartitionWriter? FindOpen(TopicPartition partition) =>
        partitions.Find(partition) is { Durability.IsReplicated: false, IsOpen: true } writer ? writer : null;

    private IEnumerable<Lease> UnsettledIn(ClusterView view) => _unsettled.Keys.Select(partition => view.FindLease(partition)!);

    private TopicDescription? Find(TopicId topic) => catalog.Find(topic) ?? hidden.Find(topic);

    // Applies topics that other processes have created, changed or deleted.
    private void Follow(ClusterView view)
    {
        List<TopicDescription>? news = view.TopicsChangedSince(_applied);
        IEnumerable<TopicDescription> doubted = view.RowsDeletedSince(_applied.Step)?.Select(row => row.Partition.Topic).Distinct()
            .Select(catalog.Find).OfType<TopicDescription>() ?? catalog.All;
        foreach (TopicDescription gone in doubted.Where(t => !view.Topics.ContainsKey(t.Id)).ToList())
        {
            catalog.Remove(gone);
            partitions.CloseDeleted(gone);
        }
        ILookup<bool, TopicDescription> changed = (news ?? view.Topics.Values)
            .Where(t => Find(t.Id) is not { } known || known.Partitions < t.Partitions || !known.Config.Equals(t.Config)
                || (!Equals(known.Splits, t.Splits) && known.Splits?.IsContinuedBy(t.Splits) != false))
            .ToLookup(t => t.IsHidden);
        foreach (TopicDescription topic in changed.SelectMany(t => t))
        {
            partitions.Configure(topic);
        }
        catalog.Put([.. changed[false]]);
        hidden.Put([.. changed[true]]);
    }

    // This process may have taken leases since the view was read. So a lease in the view counts only if its epoch is not older.
    private void CloseLost(ClusterView view)
    {
        Guid me = leadership.Incarnation;
        if (view.RowsChangedSince(_applied)?.Select(row => row.Partition).Concat(_unsettled.Keys).Any(p => IsLost(FindOpen(p))) == false)
        {
            return;
        }
        List<PartitionWriter> lost = [];
        foreach (PartitionWriter partition in LeasedPartitions)
        {
            if (IsLost(partition))
            {
                lost.Add(partition);
                partition.Close(
                    BrokerErrorCode.Fenced, "Another process has taken the partition's lease. Retry unacknowledged records with the new leader.");
            }
        }
        if (lost is [var first, ..])
        {
            Log.Lost(logger, lost.Count, first.Topic, first.Partition.Partition);
        }

        bool IsLost(PartitionWriter? writer) => writer is not null && view.FindLease(writer.Partition) is { } lease
            && lease.Holder != me && lease.Epoch >= writer.Epoch && !handOver.IsMoving(writer);
    }

    private void Assign(ClusterView view)
    {
        bool hasMoved;
        if (view.RowsChangedSince(_applied) is { } changed)
        {
            HashSet<TopicPartition> moved = _assignment.Remove(view, [.. view.RowsDeletedSince(_applied.Step)!.Select(row => row.Partition)]);
            moved.UnionWith(_assignment.Add(view, view.TopicsChangedSince(_applied)!.Where(t => !_applied.Topics.ContainsKey(t.Id))));
            Review(view, changed.Select(row => row.Partition).Concat(moved));
            History.Observe(view, _assignment.Leased, (_applied, moved));
            _appliedAt = moved.Count > 0 || changed.Exists(static l => l.Replicas is null) ? clock.GetTimestamp() : _appliedAt;
            hasMoved = moved.Count > 0;
        }
        else
        {
            Dictionary<TopicPartition, ClusterNode> before = _assignment.Leased;
            _assignment = new Assignment(view);
            Review(view, view.Leases.Select(row => row.Partition));
            History.Observe(view, _assignment.Leased);
            _appliedAt = clock.GetTimestamp();
            hasMoved = _assignment.Leased.Any(a => before.TryGetValue(a.Key, out ClusterNode? node) && node.Incarnation != a.Value.Incarnation);
        }
        _applied = view;
        _assignedAt = hasMoved ? _appliedAt : _assignedAt;
    }

    // Decides again which leases are unsettled: of those that were, and of some whose rows, assignments or writers have changed.
    private void Review(ClusterView view, IEnumerable<TopicPartition> changed)
    {
        ImmutableDictionary<TopicPartition, ClusterNode?>.Builder unsettled = _unsettled.ToBuilder();
        foreach (TopicPartition partition in _unsettled.Keys.Concat(changed))
        {
            if (view.FindLease(partition) is { Replicas: null } row && !IsSettled(row))
            {
                unsettled[partition] = AssignedTo(partition);
            }
            else
            {
                unsettled.Remove(partition);
            }
        }
        _unsettled = unsettled.ToImmutable();
    }

    // The assigned process holds the lease, and this process has a writer exactly if it is that one.
    private bool IsSettled(Lease row) => AssignedTo(row.Partition) is { } node && row.Holder == node.Incarnation
        && (row.Holder == leadership.Incarnation ? FindOpen(row.Partition)?.Epoch >= row.Epoch : FindOpen(row.Partition) is null);

    private ClusterNode? AssignedTo(TopicPartition partition) => _assignment.Leased.GetValueOrDefault(partition);

    private bool IsAssigned(TopicPartition partition, Guid me) => AssignedTo(partition)?.Incarnation == me;

    private bool IsDue(ClusterView view, Lease lease, Guid me)
    {
        if (Find(lease.Partition.Topic) is not { } topic || !DurabilityRules.Of(topic.Durability).CanMove
            || lease.Partition.Partition >= topic.Partitions)
        {
            return false;
        }
        if (handOver.IsUnclaimed(lease))
        {
            return true;
        }
        PartitionWriter? writer = partitions.Find(lease.Partition);
        if (writer is not null && handOver.IsMoving(writer))
        {
            return false;
        }
        if (lease.Holder == me)
        {
            // The response of an earlier attempt was lost, or the partition was closed in this epoch. It needs a new one, because the writer may have
            // assigned offsets that did not become durable.
            return writer is not { IsOpen: true } || writer.Epoch < lease.Epoch;
        }
        bool isFree = lease.Holder is not { } holder || view.Find(holder) is null;
        return isFree && (lease.Successor == me || IsAssigned(lease.Partition, me));
    }

    private void Lead(IReadOnlyList<Lease> taken, Guid me) => leadership.TryOpen(me, () =>
    {
        foreach (Lease lease in taken)
        {
            if (Find(lease.Partition.Topic) is { } topic && lease.Partition.Partition < topic.Partitions)
            {
                partitions.Open(topic, lease);
                Log.Taken(logger, topic.Name, lease.Partition.Partition, lease.EndOffset, lease.Epoch);
            }
        }
        metrics.LeasesTaken(taken.Count);
    });
}
