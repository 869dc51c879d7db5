using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Async;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Quorum.Replication;

/// <summary>Serves operators' requests about replicas. It only changes rows, and the partitions' leaders do the rest.</summary>
/// <param name="table">This server's replicas. Null if it holds none.</param>
internal sealed class ReplicaAdmin(
    IMetadataStore store, ClusterFollower cluster, ReplicaRules rules, ReplicaSurvey survey, ReplicaTable? table, Func<Task> announce,
    TimeProvider clock, ILogger logger, FailureLatch latch) : IReplicaAdmin
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan OpeningTime = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan LeaderWait = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan FoundingWait = TimeSpan.FromSeconds(5);

    /// <summary>Tells the founders of new groups, and waits a while until all their partitions take appends.</summary>
    public async Task AwaitFoundingAsync(TopicPartition[] partitions)
    {
        await announce();
        await AwaitOpenAsync(partitions, needsFirst: false, FoundingWait, CancellationToken.None);
        await (QuorumCalls.IsLarge(cluster.View) ? announce() : Task.CompletedTask);
    }

    public async Task<IReadOnlyDictionary<TopicPartition, PartitionReplicas>> DescribeAsync(
        IReadOnlyList<TopicPartition> partitions, CancellationToken ct)
    {
        ClusterView view = (await cluster.GetAsync(cluster.View, static () => Task.CompletedTask, isFresh: false))!;
        var described = await TaskWaits.AllAsync(partitions.Distinct().Select(view.FindLease).OfType<Lease>().Where(row => row.Replicas is not null)
            .GroupBy(row => view.LeaderOf(row.Partition).Node).Select(async rows =>
            {
                SurveyAnswer? answer = rows.Key is null ? null : await survey.AskAsync(rows.Key, new([.. rows.Select(row => row.GroupId)]), ct);
                return rows.Select((row, i) => (row.Partition, WithLags(view.ReplicasOf(row.Partition)!, answer?.Lags[i])));
            }));
        return described.SelectMany(rows => rows).ToDictionary();
    }

    public IReadOnlyDictionary<TopicPartition, PartitionReplicas> DescribeLed()
    {
        Dictionary<TopicPartition, PartitionReplicas> led = [];
        foreach (ReplicaDriver driver in table?.All ?? [])
        {
            if (driver.Lags is { } lags && cluster.View.ReplicasOf(driver.Replica.Label.Partition) is { } replicas)
            {
                led[driver.Replica.Label.Partition] = WithLags(replicas, lags);
            }
        }
        return led;
    }

    public async Task<IReadOnlyList<BrokerException?>> MoveAsync(IReadOnlyList<ReplicaMove> moves, CancellationToken ct) =>
        await ChangeAsync([.. moves.Select(move => move.Partition)], (view, row, i) => Move(view, row, moves[i]), ct);

    public async Task RollBackAsync(TopicPartition partition, CancellationToken ct) => ThrowFirst(await ChangeAsync(
        [partition],
        (view, row, _) => row.Replicas is { Step: MoveStep.None, Previous: [_, ..] previous } && !row.Replicas.WasFilled()
            ? Move(view, row, new ReplicaMove(partition, [.. previous.Select(holder => NodeOf(view, holder))]))
            : Move(view, row, new ReplicaMove(partition, Nodes: null)),
        ct));

    public async Task<int> SetFactorAsync(TopicId topic, int factor, CancellationToken ct)
    {
        ClusterView view = await ReadAsync();
        Require(view, new TopicPartition(topic, 0));
        factor = rules.CheckFactor(view, factor);
        Placement placement = new(view);
        ThrowFirst(await ChangeAsync(
            PartitionsOf(view.Topics[topic]),
            (_, row, _) => row.Replicas!.Choose(placement.Resize(row.Replicas.WantedHolders(), factor), row.Epoch),
            ct));
        return factor;
    }

    public async Task<IReadOnlyList<BrokerException?>> ElectPreferredAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken ct)
    {
        BrokerException?[] refusals = await ChangeAsync(partitions, (view, row, _) => PreferFirst(view, row), ct);
        TopicPartition[] elected = [.. partitions.Where((_, i) => refusals[i] is null)];
        foreach (TopicPartition pinned in elected.Where(
            p => cluster.View.FindLease(p) is { } row && (row.PreferredAgent ?? row.BalancedAgent) is not null))
        {
            await StorageFaults.TranslateAsync(() => store.PreferAgentAsync(pinned, agentId: null, ct));
        }
        await AwaitOpenAsync(elected, needsFirst: true, LeaderWait, ct);
        return [.. partitions.Select((p, i) => refusals[i] ?? (IsLedByFirst(cluster.View, p) ? null : new BrokerException(
            BrokerErrorCode.TimedOut, "The first replica does not lead yet. It takes over as soon as it can.")))];
    }

    public Task<PartitionRecovery> RecoverAsync(
        TopicPartition partition, bool dryRun, CancellationToken ct) => StorageFaults.TranslateAsync(async () =>
    {
        ClusterView view = await ReadAsync();
        Lease row = (await store.ReadLeasesAsync([Require(view, partition).Partition], ct)).SingleOrDefault() ?? throw Unknown(partition);
        ClusterNode[] nodes = [.. view.Nodes.Where(n => n.Session.Holder != 0)];
        SurveyAnswer?[] answers = await survey.AskForLogsAsync(nodes, row, ct);

        // A slow answer must not cost the records of a running replica.
        if (nodes.Where((node, i) => answers[i] is null && row.Replicas!.Find(node.Session.Holder) is not null).FirstOrDefault() is { } silent)
        {
            throw new BrokerException(
                BrokerErrorCode.Overloaded,
                $"Server '{silent.AgentId}' has a replica and a session, but does not answer. Retry, or stop that server.");
        }
        var plan = RecoveryPlan.Make(
            view, row, (await store.ListLeaderEpochsAsync(partition, ct)).Select(e => e.Epoch).DefaultIfEmpty().Max(),
            [.. nodes.Where((_, i) => answers[i] is not null).Select(node => node.Session.Holder)], [.. answers.SelectMany(a => a?.Logs ?? [])]);
        Invariant.Check(plan.Refounding.Replicas.HasDistinctHolders(), "A recovery leads to distinct holders.", latch);
        Invariant.Check(plan.Refounding.Replicas.Wanted.Count <= row.Replicas!.Wanted.Count, "A recovery never raises a replication factor.", latch);
        if (dryRun)
        {
            return plan.Report;
        }
        if (!await store.RefoundAsync(plan.Refounding, ct))
        {
            throw new BrokerException(BrokerErrorCode.ElectionNotNeeded, "The partition has had a leader meanwhile. Look at it again.");
        }
        Log.Recovered(logger, view.Topics[partition.Topic].Name, partition.Partition, plan.Report.EndOffset);
        await announce();
        await cluster.TryReadAsync();
        await AwaitOpenAsync([partition], needsFirst: false, LeaderWait, ct);
        return plan.Report;
    });

    public static TopicPartition[] PartitionsOf(TopicDescription topic) =>
        [.. Enumerable.Range(0, topic.Partitions).Select(p => new TopicPartition(topic.Id, p))];

    private static PartitionReplicas WithLags(PartitionReplicas partition, ReplicaLag[]? lags) => partition with
    {
        Replicas = [.. partition.Replicas.Select(r => r with { LagRecords = lags?.Where(l => l.Holder == r.Holder.Id).Max(l => (long?)l.Records) })],
    };

    private static int NodeOf(ClusterView view, int holder) => view.FindHolder(holder)?.NodeId
        ?? throw new BrokerException(BrokerErrorCode.InvalidReplicaAssignment, "One of the partition's former servers has left the cluster.");

    private static bool IsLedByFirst(ClusterView view, TopicPartition partition) =>
        view.LeaderOf(partition).Node?.Session.Holder == view.FindLease(partition)?.Replicas?.Wanted[0].Holder;

    private static ReplicaSet PreferFirst(ClusterView view, Lease row)
    {
        int first = row.Replicas!.Wanted[0].Holder;
        return IsLedByFirst(view, row.Partition) ? throw new BrokerException(BrokerErrorCode.ElectionNotNeeded, "The first replica leads already.")
            : view.LeaderOf(row.Partition).Node is null || ReplicaViews.FindAble(view, row.Replicas, first) is null
                ? throw new BrokerException(BrokerErrorCode.PreferredLeaderUnavailable, "The first replica is offline, out of sync or draining.")
            : row.Replicas with { Preferred = first };
    }

    private static BrokerException Unknown(TopicPartition partition) =>
        new(BrokerErrorCode.UnknownPartition, $"The topic has no partition {partition.Partition}.");

    private static Lease Require(ClusterView view, TopicPartition partition) => view.FindLease(partition) switch
    {
        null => throw Unknown(partition),
        { Replicas: null } => throw new BrokerException(
            BrokerErrorCode.InvalidRequest, $"Topic '{view.Topics[partition.Topic].Name}' has no replicas. Only the durability 'quorum' has them."),
        var row => row,
    };

    private static void ThrowFirst(BrokerException?[] refusals)
    {
        if (Array.Find(refusals, refusal => refusal is not null) is { } first)
        {
            throw first;
        }
    }

    private ReplicaSet Move(ClusterView view, Lease row, ReplicaMove move)
    {
        ReplicaSet present = row.Replicas!;
        if (move.Nodes is null)
        {
            return present.WasFilled()
                ? throw new BrokerException(
                    BrokerErrorCode.NoMoveInProgress,
                    "The partition has no move to cancel or undo. The cluster has only raised it to the default replication factor.")
                : present.Step == MoveStep.None
                ? throw new BrokerException(BrokerErrorCode.NoMoveInProgress, "The partition has no move to cancel or undo. A new order is no move.")
                : present.Cancel(row.Epoch);
        }
        List<int> holders = rules.CheckList(view, move.Nodes, present);
        return holders.Count != present.Wanted.Count && !move.MayChangeFactor
            ? throw new BrokerException(
                BrokerErrorCode.InvalidReplicationFactor,
                $"The move would change the replication factor from {present.Wanted.Count} to {holders.Count}.")
            : present.Choose(holders, row.Epoch) with { IsPinned = true };
    }

    // Leaders change the rows too. A change that has lost against one is computed again.
    private async Task<BrokerException?[]> ChangeAsync(
        IReadOnlyList<TopicPartition> partitions, Func<ClusterView, Lease, int, ReplicaSet> change, CancellationToken ct)
    {
        var refusals = new BrokerException?[partitions.Count];
        ClusterView view = await ReadAsync();
        for (List<int> open = [.. Enumerable.Range(0, partitions.Count)]; open.Count > 0;)
        {
            List<ReplicaChange> changes = [];
            HashSet<TopicPartition> named = [];
            foreach (int i in open)
            {
                try
                {
                    Lease row = Require(view, partitions[i]);
                    ReplicaSet next = change(view, row, i);
                    changes.Add(named.Add(row.Partition)
                        ? ReplicaChange.Of(row, next)
                        : throw new BrokerException(BrokerErrorCode.InvalidRequest, "The request names the partition twice."));
                }
                catch (BrokerException e)
                {
                    refusals[i] = e;
                }
            }
            if (changes.Count == 0)
            {
                break;
            }
            Invariant.Check(changes.TrueForAll(static c => c.Replicas.HasDistinctHolders()), "A move leads to distinct holders.", latch);
            IReadOnlyList<bool> stored = await StorageFaults.TranslateAsync(() => store.ChangeReplicasAsync(changes, ct));
            open = [.. open.Where(i => refusals[i] is null).Where((_, position) => !stored[position])];
            await announce();
            view = await ReadAsync();
        }
        return refusals;
    }

    // A leader has its lease a moment before its writer opens. It reports lags only after that.
    private async Task AwaitOpenAsync(TopicPartition[] partitions, bool needsFirst, TimeSpan limit, CancellationToken ct)
    {
        AsyncSignal changed = new(clock);
        cluster.Changed += changed.Set;
        try
        {
            TimeSpan pause = OpeningTime;
            for (long began = clock.GetTimestamp(); partitions.Length > 0 && clock.GetElapsedTime(began) < limit;)
            {
                pause = await changed.WaitAsync(pause) ? OpeningTime : TimeSpan.FromTicks(Math.Min(2 * pause.Ticks, LookInterval.Ticks));
                ct.ThrowIfCancellationRequested();
                partitions = [.. (await DescribeAsync(partitions, ct)).Where(p => !IsOpen(p.Value.Replicas)).Select(p => p.Key)];
            }
        }
        finally
        {
            cluster.Changed -= changed.Set;
        }

        bool IsOpen(IReadOnlyList<ReplicaInfo> replicas) =>
            replicas.Take(needsFirst ? 1 : replicas.Count).Any(r => r is { Role: Client.PartitionRole.Leader, LagRecords: not null });
    }

    private async Task<ClusterView> ReadAsync()
    {
        await StorageFaults.TranslateAsync(cluster.ReadAsync);
        return cluster.View;
    }
}
