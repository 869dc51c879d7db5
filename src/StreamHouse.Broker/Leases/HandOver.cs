using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Groups;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Uploads;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Leases;

/// <summary>
/// Hands partitions and shards of consumer groups to other processes. Clients that retry report no error. The order of the steps matters: if clients
/// were sent to the successor before it holds the lease, a later batch of a producer could overtake a refused one.
/// </summary>
internal sealed class HandOver(
    ILeaseStore store, ClusterFollower cluster, SegmentUploader uploads, GroupShards groups, ClusterMembership options, TimeProvider clock,
    ILogger logger)
{
    /// <summary>Maximum number of partitions that hold back appends at the same time.</summary>
    private const int PartitionsMax = 500;

    /// <summary>
    /// How many times <see cref="ClusterMembership.HandOverTimeout"/> partitions get at most to store their records. Meanwhile their appends wait.
    /// </summary>
    private const int FlushTimesMax = 4;

    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(20);

    private volatile HashSet<PartitionWriter> _moving = [];
    private int _flushTimes = 1;
    private volatile ImmutableDictionary<Guid, Miss> _missed = ImmutableDictionary<Guid, Miss>.Empty;

    // An idle successor looks for its partitions once in a scan interval.
    private TimeSpan Reservation => options.HandOverTimeout > options.ScanIntervalMax ? options.HandOverTimeout : options.ScanIntervalMax;

    /// <summary>Whether a hand-over of the partition is in progress.</summary>
    public bool IsMoving(PartitionWriter partition) => _moving.Contains(partition);

    /// <summary>Whether a process has lately failed to take partitions that were released to it. It gets no others for a session's time-to-live.</summary>
    public bool HasMissed(Guid successor) => FindMiss(successor) is not null;

    /// <summary>Whether this process has released the lease to a successor that did not take it in time.</summary>
    public bool IsUnclaimed(Lease lease) =>
        lease is { Holder: null, Successor: { } successor } && FindMiss(successor)?.Leases.Contains(new HeldLease(lease.Partition, lease.Epoch)) == true;

    /// <summary>Hands over partitions, to one process after the other.</summary>
    /// <param name="partitions">The partitions by their next leader.</param>
    /// <param name="me">The holder of their leases.</param>
    /// <param name="canWrite">
    /// Whether this process can write objects. If it cannot, partitions move without the records that are not stored. Their producers send them again.
    /// </param>
    /// <param name="ct">Cancels the wait between two steps. Partitions whose leases are not released then take appends again.</param>
    /// <returns>Whether partitions are left that this call had no time for.</returns>
    public async Task<bool> RunAsync(ILookup<ClusterNode, PartitionWriter> partitions, Guid me, bool canWrite, CancellationToken ct)
    {
        bool isMore = false;
        foreach (IGrouping<ClusterNode, PartitionWriter> group in partitions)
        {
            List<PartitionWriter> some = [.. group.Take(PartitionsMax)];
            isMore |= some.Count < group.Count();
            _moving = [.. some];
            try
            {
                await RunAsync(some, group.Key, me, canWrite, ct);
            }
            finally
            {
                // Partitions that did not move take appends again.
                some.ForEach(static p => p.Resume());
                _moving = [];
                groups.EndMove(some);
            }
        }
        return isMore;
    }

    private async Task RunAsync(List<PartitionWriter> partitions, ClusterNode successor, Guid me, bool canWrite, CancellationToken ct)
    {
        long started = clock.GetTimestamp();
        partitions.ForEach(static p => p.Hold());
        if (canWrite)
        {
            partitions = await FlushAsync(partitions, successor, ct);
            if (partitions.Count == 0)
            {
                return;
            }
        }
        await groups.BeginMoveAsync(partitions);
        List<HeldLease> held = [.. partitions.Select(p => new HeldLease(p.Partition, p.Epoch))];
        HashSet<TopicPartition> released = await ReleaseAsync(me, held, successor, ct);
        List<PartitionWriter> waiting = [.. partitions.Where(p => released.Contains(p.Partition))];
        try
        {
            int moved = await AwaitSuccessorAsync(waiting, successor, me, ct);
            TimeSpan elapsed = clock.GetElapsedTime(started);
            Log.HandedOver(logger, moved, partitions.Count, successor.AgentId, (long)elapsed.TotalMilliseconds);
        }
        finally
        {
            // Also if this process stops: appends that continued without a lease would get an unknown outcome.
            waiting.ForEach(static p => p.Close(BrokerErrorCode.NotLeader, "The partition has no leader at the moment. Refresh the metadata."));
        }
    }

    // Stores the records of partitions, and returns those that have none left. The others take appends again. If none is ready in time, this attempt goes
    // on for a while, and the next one for longer.
    private async Task<List<PartitionWriter>> FlushAsync(List<PartitionWriter> partitions, ClusterNode successor, CancellationToken ct)
    {
        uploads.Flush();
        List<PartitionWriter> stored = [];
        for (int time = 0; stored.Count == 0 && time < _flushTimes; time++)
        {
            stored = await WaitUntilStoredAsync(partitions, ct);
        }
        _flushTimes = stored.Count > 0 ? 1 : Math.Min(_flushTimes + 1, FlushTimesMax);
        List<PartitionWriter> late = [.. partitions.Except(stored)];
        if (late.Count > 0)
        {
            late.ForEach(static p => p.Resume());
            Log.StaysForNow(logger, late.Count, successor.AgentId);
        }
        return stored;
    }

    private async Task<List<PartitionWriter>> WaitUntilStoredAsync(List<PartitionWriter> partitions, CancellationToken ct)
    {
        using CancellationTokenSource limit = new(options.HandOverTimeout, clock);
        await using CancellationTokenRegistration _ = ct.UnsafeRegister(static l => ((CancellationTokenSource)l!).Cancel(), limit);
        List<PartitionWriter> stored = [];
        foreach (PartitionWriter partition in partitions)
        {
            try
            {
                await partition.WaitForTieredAsync(partition.Describe().LogEndOffset, limit.Token);
                stored.Add(partition);
            }
            catch (Exception e) when (e is BrokerException || (e is OperationCanceledException && !ct.IsCancellationRequested))
            {
                // The partition is late, or it was closed.
            }
        }
        return stored;
    }

    private async Task<HashSet<TopicPartition>> ReleaseAsync(Guid me, List<HeldLease> held, ClusterNode successor, CancellationToken ct)
    {
        try
        {
            return [.. await store.ReleaseLeasesAsync(me, held, successor.Incarnation, Reservation, ct)];
        }
        catch (IOException)
        {
            // The leases may be released. Appends that continue without a lease would get an unknown outcome.
            while (!await TryReadAsync())
            {
                await Task.Delay(LookInterval, clock, ct);
            }
            return [.. held.Select(l => l.Partition).Where(p => cluster.View.FindLease(p)?.Holder != me)];
        }
    }

    // Removes the partitions that have a leader again, and returns how many moved.
    private async Task<int> AwaitSuccessorAsync(List<PartitionWriter> waiting, ClusterNode successor, Guid me, CancellationToken ct)
    {
        long releasedAt = clock.GetTimestamp();
        long? missedAt = null;
        int taken = CountLeases(successor);
        int moved = 0;
        while (true)
        {
            if (!await TryReadAsync())
            {
                // The successor cannot take the leases now either. Until it can, the partitions can be read here.
                (releasedAt, missedAt) = (clock.GetTimestamp(), null);
            }
            foreach (PartitionWriter partition in waiting.Where(HasNewLeader).ToList())
            {
                bool isBack = cluster.View.FindLease(partition.Partition)?.Holder == me;
                if (isBack && partition.IsOpen)
                {
                    // The lease keeper is about to open the next writer, which gets the appends that this one holds.
                    continue;
                }
                waiting.Remove(partition);
                if (!isBack)
                {
                    partition.Close(BrokerErrorCode.NotLeader, $"The partition has moved to {successor.Describe()}.");
                    moved++;
                }
            }
            if (waiting.Count == 0 || (missedAt is { } since && clock.GetElapsedTime(since) > options.HandOverTimeout))
            {
                return moved;
            }
            if (missedAt is null && clock.GetElapsedTime(releasedAt) > Reservation)
            {
                long now = clock.GetTimestamp();
                int takenNow = CountLeases(successor);
                if (takenNow > taken)
                {
                    // The successor is busy with other partitions. A server that joins a large cluster gets thousands.
                    (releasedAt, taken) = (now, takenNow);
                }
                else
                {
                    // The lease keeper now takes the leases back.
                    missedAt = now;
                    Miss miss = new(now, [.. waiting.Select(p => new HeldLease(p.Partition, p.Epoch))]);
                    _missed = _missed.RemoveRange(_missed.Keys.Where(s => !HasMissed(s))).SetItem(successor.Incarnation, miss);
                    Log.NotTaken(logger, waiting.Count, successor.AgentId);
                }
            }
            await Task.Delay(LookInterval, clock, ct);
        }
    }

    // If the metadata does not respond, appends continue to wait: the leases may be released, and then no commit could succeed.
    private Task<bool> TryReadAsync() => cluster.TryReadAsync();

    private Miss? FindMiss(Guid successor) =>
        _missed.TryGetValue(successor, out Miss? miss) && clock.GetElapsedTime(miss.At) < options.SessionTimeToLive ? miss : null;

    private int CountLeases(ClusterNode node) => cluster.View.Leases.Count(l => l.Holder == node.Incarnation);

    private bool HasNewLeader(PartitionWriter partition) =>
        cluster.View.FindLease(partition.Partition) is not { } lease || lease.Epoch > partition.Epoch;

    // The leases that a successor has not taken in time.
    private sealed record Miss(long At, HashSet<HeldLease> Leases);
}
