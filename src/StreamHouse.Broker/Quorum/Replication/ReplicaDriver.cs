using StreamHouse.Broker.Durabilities;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Quorum.Replication;

/// <summary>
/// The loop of one replica. While Raft lets the replica lead, it takes the lease and keeps a writer open. An idle loop has no timer.
/// </summary>
/// <param name="findGroup">Finds another replica of this server.</param>
internal sealed class ReplicaDriver(LocalReplica replica, ReplicaKey me, QuorumServices services, Func<long, LocalReplica?> findGroup)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private volatile PartitionTenure? _tenure;
    private long? _deposedAt;
    private long _stuckTerm = -1;
    private (long Term, long At) _refused;

    public LocalReplica Replica => replica;

    public ReplicaKey Key => me;

    /// <summary>The lags of all replicas. Null unless this one has an open writer.</summary>
    public ReplicaLag[]? Lags => _tenure is { Log.OpenWriter: not null } tenure ? tenure.Followers.Lags : null;

    /// <summary>Whether it leads, but its log does not fit the metadata.</summary>
    public bool IsStuck => Volatile.Read(ref _stuckTerm) == replica.LeadsTerm;

    public async Task RunAsync()
    {
        bool hasFailed = false;
        while (!replica.IsStopped)
        {
            TimeSpan delay;
            try
            {
                (delay, hasFailed) = (await StepAsync(), false);
            }
            catch (Exception e) when (e is IOException or BrokerException or OperationCanceledException)
            {
                Log.StepFailed(services.Logger, replica.Label.Partition, e.Message);

                // The leader of the metadata may have died too. The next call waits for its successor.
                (delay, hasFailed) = (hasFailed ? RetryDelay : TimeSpan.Zero, true);
            }
            if (delay != TimeSpan.Zero && !replica.IsStopped)
            {
                await replica.Changed.WaitAsync(delay);
            }
        }
        _tenure?.Log.Close();
    }

    private async Task<TimeSpan> StepAsync()
    {
        Lease? row = services.Cluster.View.FindLease(replica.Label.Partition) is { Replicas: not null } found && found.GroupId == replica.Label.Group
            ? found
            : null;
        if (row is not null && _tenure is { } tenure && tenure.Lasts(row))
        {
            return await tenure.LookAsync(row);
        }
        _tenure?.Log.Close();
        _tenure = null;
        long term = replica.LeadsTerm;
        if (row is null || term == 0 || IsStuck)
        {
            return row?.Holder == services.Leadership.Incarnation ? await ReleaseAsync(row) : Timeout.InfiniteTimeSpan;
        }
        _deposedAt = null;
        if (!services.Host.CanServe && await TryPassOnAsync(term))
        {
            return TimeSpan.Zero;
        }
        return !services.MayLead() ? Patience : await OpenAsync(term, isFirst: row.Term == 0);
    }

    // Usually a successor takes the lease at once. Without one, the row must not send clients here.
    private async Task<TimeSpan> ReleaseAsync(Lease row)
    {
        if (services.Clock.GetElapsedTime(_deposedAt ??= services.Clock.GetTimestamp()) >= Patience)
        {
            await services.Calls.ReleaseAsync(new HeldLease(row.Partition, row.Epoch));
        }
        return Patience;
    }

    // A starting or half-connected server can win an election. It must not block the partition.
    private async Task<bool> TryPassOnAsync(long term)
    {
        IReadOnlyList<ReplicaMember> members = (await replica.Raft.GetStatusAsync())?.Members ?? [];
        foreach (ReplicaMember able in members.Where(m => m.Votes && m.Key != me && services.Host.StateOf(m.Key.Holder) == PeerState.Serves)
            .OrderByDescending(m => m.Match).Take(1))
        {
            await replica.Raft.TransferAsync(able.Key);
        }
        return replica.LeadsTerm != term;
    }

    private async Task<TimeSpan> OpenAsync(long term, bool isFirst)
    {
        // Even a refused claim changes the view, which wakes this loop.
        if (_refused.Term == term && services.Clock.GetElapsedTime(_refused.At) < Patience)
        {
            return RetryDelay;
        }
        if (await services.Calls.TakeAsync(new LeaderClaim(replica.Label.Partition, replica.Label.Group, term)) is not { } lease)
        {
            _refused = (term, services.Clock.GetTimestamp());
            return RetryDelay;
        }
        Invariant.Check(lease.Partition == replica.Label.Partition, "A claim takes only its own partition.", services.Loops.Latch);
        Invariant.Check(_tenure is null, "A replica closes its writer before it opens the next.", services.Loops.Latch);
        await SalvageAsync(lease, term);
        await ProposeOpenAsync(lease, term);
        var marks = replica.Marks;
        if (marks.Epoch == lease.Epoch && marks.Start > lease.EndOffset)
        {
            string topic = services.Cluster.View.Topics.GetValueOrDefault(lease.Partition.Topic)?.Name ?? "";
            Log.OldMetadata(services.Logger, topic, lease.Partition.Partition, lease.EndOffset, marks.Start);
            Volatile.Write(ref _stuckTerm, term);
            return Patience;
        }
        PartitionTenure tenure = _tenure = new PartitionTenure(replica, me, lease, services, term);
        List<TailEntry>? tail = replica.TryAttach(tenure.Log);
        bool isOpen = tail is not null && services.Leadership.TryOpen(lease.Holder!.Value, () => OpenWriter(lease, tenure.Log, tail));
        tail?.ForEach(static batch => batch.Release());
        if (!isOpen)
        {
            return RetryDelay;
        }
        services.Calls.NoteOpened(isFirst);
        return TimeSpan.Zero;
    }

    private async Task ProposeOpenAsync(Lease lease, long term)
    {
        bool isDue = true;
        while (replica.LeadsTerm == term && replica.Marks.Epoch < lease.Epoch)
        {
            if (isDue)
            {
                replica.Raft.Propose(new TailEntry(TailEntryKind.Open, lease.Epoch, lease.EndOffset).Encode(), term);
            }
            bool hasChanged = await replica.Changed.WaitAsync(Patience);
            isDue = !hasChanged;
        }
    }

    // The founder of a recovered partition copies its old log into the new group. The tail skips a repetition.
    private async Task SalvageAsync(Lease lease, long term)
    {
        if (lease.Replicas is not { SalvagedGroup: { } group } || !lease.Replicas.Founders.Contains(me) || findGroup(group) is not { } old)
        {
            return;
        }
        ReplicaTail whole = await old.ReplayAsync() ?? throw new OperationCanceledException("The former replica has stopped.");
        long epoch = 0;
        foreach (TailEntry batch in whole.From(lease.EndOffset))
        {
            if (batch.Epoch > epoch)
            {
                replica.Raft.Propose(new TailEntry(TailEntryKind.Open, epoch = batch.Epoch, lease.EndOffset).Encode(), term);
            }
            replica.Raft.Propose(batch.Encode(), term);
        }
    }

    private void OpenWriter(Lease lease, WriterLog log, List<TailEntry> tail)
    {
        if (!services.MayLead() || !services.Cluster.View.Topics.TryGetValue(lease.Partition.Topic, out TopicDescription? topic))
        {
            return;
        }
        Invariant.Check(tail.Count == 0 || tail[^1].Epoch <= lease.Epoch, "A writer inherits no batch of a later epoch.", services.Loops.Latch);
        PartitionWriter writer = services.Led.Open(topic, lease, tail.Select(batch => (batch.Epoch, batch.Batch)), new QuorumDurability(log));
        log.Connect(writer);

        // A change of the settings since the look above has not found this writer.
        writer.Config = services.Cluster.View.Topics.GetValueOrDefault(topic.Id, topic).Config;
        Log.Opened(services.Logger, topic.Name, lease.Partition.Partition, lease.Epoch, log.Term);
    }
}
