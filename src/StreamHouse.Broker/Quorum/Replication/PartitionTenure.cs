using StreamHouse.Broker.Async;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Quorum.Replication;

/// <summary>A leader's work beside one open writer: it reports lagging replicas, carries out moves, and hands over. For the driver only.</summary>
internal sealed class PartitionTenure
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MovingInterval = TimeSpan.FromMilliseconds(20);

    private readonly LocalReplica _replica;
    private readonly ReplicaKey _me;
    private readonly Guid? _holder;
    private readonly QuorumServices _services;
    private readonly MembershipSteps _steps;

    // The row as it was taken, until the view has it too.
    private Lease? _taken;
    private long _lastIndex;
    private long _tieredEnd;
    private long? _failedHandOverAt;
    private (long Revision, long Since) _unchanged;

    public PartitionTenure(LocalReplica replica, ReplicaKey me, Lease taken, QuorumServices services, long term)
    {
        (_replica, _me, _taken, _holder, _services) = (replica, me, taken, taken.Holder, services);
        (Log, Followers) = (new WriterLog(replica, term, taken.Epoch, services), new Followers(replica, me, services));
        _steps = new MembershipSteps(replica, me, Log, Followers, services);
        CountInSync(taken.Replicas!, taken.Replicas!.Lagging);
        Log.SetOtherVoters(taken.Replicas.Wanted.Where(key => key != me).Select(key => key.Holder));
    }

    public WriterLog Log { get; }

    public Followers Followers { get; }

    /// <summary>Whether the writer is open, and neither Raft nor the row has ended its epoch.</summary>
    public bool Lasts(Lease seen) => _replica.LeadsTerm == Log.Term && Log.OpenWriter is not null
        && (seen.Epoch < Log.Epoch || (seen.Epoch, seen.Holder) == (Log.Epoch, _holder));

    /// <summary>Does the pending work, and returns the time until the next look.</summary>
    public async Task<TimeSpan> LookAsync(Lease seen)
    {
        // An older row could undo a move that the last leader has finished.
        _taken = seen.Epoch < Log.Epoch ? _taken : null;
        Lease row = _taken ?? seen;
        if (await _replica.Raft.GetStatusAsync() is not { } status || status.LeadsTerm != Log.Term || Log.OpenWriter is not { } writer)
        {
            return MovingInterval;
        }

        // Followers with full disks answer heartbeats, so Raft keeps this leader. Its batches must not block the server's other partitions.
        if (Log.PendingAge > _services.Options.LagMax)
        {
            Replication.Log.Stalled(_services.Logger, writer.Name);
            Log.Close("A majority of the partition's replicas does not store batches. Check their disks.");
            return TimeSpan.Zero;
        }
        ReplicaSet replicas = row.Replicas!;
        List<int> lagging = Followers.Look(status, replicas);
        CountInSync(replicas, lagging);
        Log.SetOtherVoters(status.Members.Where(m => m.Votes && m.Key != _me).Select(m => m.Key.Holder));
        PartitionStatus partition = writer.Describe();
        Invariant.Check(partition.TieredEndOffset <= partition.HighWatermark, "Only committed batches are uploaded.", _services.Loops.Latch);
        bool isTrimmed = Trim(partition.TieredEndOffset);
        ClusterNode? chosen = ReplicaViews.ChooseLeader(_services.Cluster.View, row);
        bool shouldLeave = !_services.Host.CanServe || (chosen is not null && chosen.Session.Holder != _me.Holder);
        if (shouldLeave && FindSuccessor(status, chosen) is { } successor)
        {
            await HandOverAsync(writer, successor);
            return TimeSpan.Zero;
        }
        MoveStep step = await _steps.TakeAsync(status, replicas, partition);
        if (Report(replicas, lagging, step) is { } report)
        {
            Invariant.Check(report.Wanted.SequenceEqual(replicas.Wanted), "A leader's report never chooses replicas.", _services.Loops.Latch);

            // A session can be in doubt too briefly for the keeper to notice. Nothing else would wake this leader then.
            if (!_services.MayLead())
            {
                return LookInterval;
            }
            await _services.Calls.ChangeAsync(ReplicaChange.Of(row, report, Log.Term));
            return MovingInterval;
        }
        return step != MoveStep.None || shouldLeave ? Backoff(replicas)
            : await IsIdleAsync(status) && isTrimmed ? Timeout.InfiniteTimeSpan : LookInterval;
    }

    private static ReplicaSet? Report(ReplicaSet stored, List<int> lagging, MoveStep step)
    {
        // A cancelled move is undone without showing as a move.
        ReplicaSet next = stored with { Lagging = lagging, Step = stored.Step == MoveStep.None ? MoveStep.None : step };
        return step == MoveStep.None && !stored.IsSettled() ? next.Settle()
            : next.Step != stored.Step || !lagging.SequenceEqual(stored.Lagging) ? next : null;
    }

    private void CountInSync(ReplicaSet replicas, IReadOnlyList<int> lagging) => Log.SetInSync(
        replicas.Wanted.Concat(replicas.Leaving).Count(k => !lagging.Contains(k.Holder) && _services.Cluster.View.FindServerOf(k.Holder) is not null),
        replicas.Step == MoveStep.None ? replicas.Wanted.Count : Math.Min(replicas.Wanted.Count, replicas.Previous.Count));

    // Raft refuses entries during a transfer. Without a repetition, an idle partition would keep its followers' memory.
    private bool Trim(long tieredEnd)
    {
        Invariant.Check(tieredEnd >= _tieredEnd, "The end of a writer's objects never goes back.", _services.Loops.Latch);
        long start = _replica.Marks.Start;
        if (start < _tieredEnd)
        {
            Log.MarkTiered(tieredEnd);
        }
        _tieredEnd = tieredEnd;
        return start >= tieredEnd;
    }

    // A move usually takes a few round trips, but it can wait for days.
    private TimeSpan Backoff(ReplicaSet replicas)
    {
        _unchanged = _unchanged.Revision == replicas.Revision ? _unchanged : (replicas.Revision, _services.Clock.GetTimestamp());
        return TimeSpan.FromTicks(Math.Clamp(_services.Clock.GetElapsedTime(_unchanged.Since).Ticks / 2, MovingInterval.Ticks, LookInterval.Ticks));
    }

    private async Task<bool> IsIdleAsync(ReplicaStatus status)
    {
        (bool hasGrown, _lastIndex) = (status.LastIndex != _lastIndex, status.LastIndex);
        if (hasGrown || !Followers.IsSteady)
        {
            return false;
        }

        // Look again, because an entry may have come just before the request to be woken.
        Log.WakeAtNextEntry();
        return (await _replica.Raft.GetStatusAsync())?.LastIndex == _lastIndex;
    }

    private ReplicaKey? FindSuccessor(ReplicaStatus status, ClusterNode? chosen) =>
        _failedHandOverAt is { } failed && _services.Clock.GetElapsedTime(failed) < _services.HandOverTimeout ? null
        : status.Members
            .Where(m => m.Votes && m.Key != _me && Followers.IsCurrent(m.Key) && _services.Host.StateOf(m.Key.Holder) == PeerState.Serves)
            .Where(m => m.Key.Holder == chosen?.Session.Holder || !_services.Host.CanServe)
            .OrderBy(m => m.Key.Holder != chosen?.Session.Holder).Select(m => (ReplicaKey?)m.Key).FirstOrDefault();

    // The writer holds the appends until the successor has opened. So clients are redirected once, and none gets an unknown outcome.
    private async Task HandOverAsync(PartitionWriter writer, ReplicaKey successor)
    {
        Invariant.Check(successor != _me && !Log.IsHandingOver, "A leader hands over to one other replica at a time.", _services.Loops.Latch);
        using CancellationTokenSource limit = new(_services.HandOverTimeout, _services.Clock);
        writer.Hold();
        try
        {
            if (await writer.WaitForDurableAsync().EndsAsync(limit.Token))
            {
                Log.IsHandingOver = true;
                await _replica.Raft.TransferAsync(successor);
            }
            if ((await _replica.Raft.GetStatusAsync())?.LeadsTerm != Log.Term)
            {
                await AwaitSuccessorAsync();
                Log.Close("The partition has another leader now. Refresh the metadata.");
            }
        }
        finally
        {
            (Log.IsHandingOver, _failedHandOverAt) = (false, _services.Clock.GetTimestamp());
            writer.Resume();
        }
    }

    private async Task AwaitSuccessorAsync()
    {
        using CancellationTokenSource limit = new(_services.HandOverTimeout, _services.Clock);
        while (_replica.Marks.Epoch == Log.Epoch && !limit.IsCancellationRequested && !_replica.IsStopped)
        {
            await _replica.Changed.WaitAsync(_services.HandOverTimeout / 4);
        }

        // The refusals name the leader of this server's view.
        await _services.Cluster.TryReadAsync().EndsAsync(limit.Token);
    }
}
