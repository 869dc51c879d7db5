using System.Collections.Immutable;
using StreamHouse.Broker.Metadata;
using StreamHouse.Client;
using StreamHouse.Contracts.Cluster;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Broker.Cluster;

/// <summary>The state of a partition.</summary>
/// <param name="State">The state.</param>
/// <param name="Epoch">The epoch of its lease.</param>
/// <param name="Next">The process that should lead it. Null if none can.</param>
/// <param name="LastLeader">The agent that leads it or led it last. Null if this process has seen none.</param>
/// <param name="Since">When this process first saw the state.</param>
/// <param name="MayBeOlder">Whether the state is from before this process's start.</param>
internal readonly record struct AssignmentMark(
    AssignmentState State, long Epoch, ClusterNode? Next, string? LastLeader, DateTimeOffset Since, bool MayBeOlder);

/// <summary>Remembers when each partition became active, moving or offline. Thread-safe.</summary>
internal sealed class AssignmentHistory(TimeProvider clock)
{
    private readonly Lock _lock = new();
    private readonly ClusterTimeline _timeline = new(clock.GetUtcNow());
    private volatile ClusterState _state = new(ClusterView.Unknown, ImmutableDictionary<TopicPartition, AssignmentMark>.Empty);

    /// <summary>Returns the state for the given view, or for a newer view if one was already observed.</summary>
    public ClusterState At(ClusterView view)
    {
        if (view.Version > _state.View.Version)
        {
            Observe(view, Assignment.ComputeLeased(view));
        }
        return _state;
    }

    /// <summary>Returns what has changed since the first view.</summary>
    public Timeline ReadTimeline()
    {
        lock (_lock)
        {
            return _timeline.Read();
        }
    }

    /// <summary>Records a view with its <see cref="Assignment.ComputeLeased"/>. Ignores a view that is not newer than the last one.</summary>
    /// <param name="view">The view.</param>
    /// <param name="assigned">Its assignment.</param>
    /// <param name="moves">The partitions that new or deleted topics have displaced since an earlier view, if the caller knows them.</param>
    public void Observe(
        ClusterView view, Dictionary<TopicPartition, ClusterNode> assigned, (ClusterView Since, HashSet<TopicPartition> Partitions)? moves = null)
    {
        lock (_lock)
        {
            ClusterState before = _state;
            if (view.Version <= before.View.Version)
            {
                return;
            }
            DateTimeOffset now = clock.GetUtcNow();
            ImmutableDictionary<TopicPartition, AssignmentMark>.Builder marks = before.Marks.ToBuilder();
            List<Lease> newlyLed = [];
            List<Lease>? changed = view.RowsChangedSince(before.View);
            TopicPartition[] deleted = [.. view.RowsDeletedSince(before.View.Step)?.Select(row => row.Partition) ?? []];
            marks.RemoveRange(deleted);
            if (changed is not null
                && (changed.Exists(row => row.Replicas is null && before.View.FindLease(row.Partition) is null)
                    || deleted.Any(partition => before.View.FindLease(partition) is { Replicas: null })))
            {
                changed = moves?.Since == before.View ? [.. changed.Union(moves.Value.Partitions.Select(view.FindLease).OfType<Lease>())] : null;
            }
            foreach (Lease lease in changed ?? view.Leases)
            {
                ClusterNode? leader = lease.Holder is { } holder ? view.Find(holder) : null;
                ClusterNode? successor = lease.Successor is { } reserved ? view.Find(reserved) : null;
                ClusterNode? next = successor ?? ReplicaViews.ChooseLeader(view, lease) ?? assigned.GetValueOrDefault(lease.Partition);
                AssignmentState state = leader is null && successor is null ? AssignmentState.Offline
                    : lease.Replicas is { Step: not MoveStep.None } ? AssignmentState.Moving
                    : next is null || next.Incarnation == leader?.Incarnation ? AssignmentState.Active : AssignmentState.Moving;

                // Each failed hand-over raises the epoch, but the move is still the same.
                bool isKnown = marks.TryGetValue(lease.Partition, out AssignmentMark last);
                bool lasts = isKnown && last.State == state && (state == AssignmentState.Moving || last.Epoch == lease.Epoch);
                string? lastLeader = leader?.AgentId ?? last.LastLeader;
                if (!lasts || (last.Epoch, last.Next?.Incarnation, last.LastLeader) != (lease.Epoch, next?.Incarnation, lastLeader))
                {
                    marks[lease.Partition] = new AssignmentMark(
                        state, lease.Epoch, next, lastLeader, lasts ? last.Since : now, lasts ? last.MayBeOlder : before.View == ClusterView.Unknown);
                }
                if (isKnown && last.Epoch != lease.Epoch)
                {
                    newlyLed.Add(lease);
                }
            }
            if (changed is null && view.Topics != before.View.Topics)
            {
                marks.RemoveRange(before.Marks.Keys.Where(partition => !view.Topics.ContainsKey(partition.Topic)));
            }
            _state = new ClusterState(view, marks.ToImmutable());
            _timeline.Compare(before, view, newlyLed, now);
        }
    }
}
