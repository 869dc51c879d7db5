using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Simulation.Mutations;

/// <summary>Transactions of the metadata store, each with one rule broken.</summary>
internal sealed class MutatedMetadata(SqlMetadataStore store)
{
    private const string OnePartition = "WHERE topic_id = @topic AND partition = @partition";

    // For each holder and partition, the object whose slice was fenced first.
    private readonly Dictionary<(Guid Holder, TopicPartition Partition), Guid> _fenced = [];

    /// <summary>The broken rule.</summary>
    public Mutation Mutation { get; set; }

    public async Task<IReadOnlyList<SliceOutcome>> CommitAsync(ObjectCommit commit)
    {
        HashSet<TopicPartition> unfenced = [.. commit.Slices.Select(s => s.Partition).Where(p => IsLetThrough(commit, p))];
        IReadOnlyList<SliceOutcome> outcomes = unfenced.Count == 0
            ? await store.CommitAsync(commit, CancellationToken.None)
            : await store.Executor.WriteAsync(sql => CommitUnfenced(sql, commit, unfenced), CancellationToken.None);
        for (int i = 0; i < outcomes.Count; i++)
        {
            if (outcomes[i] == SliceOutcome.Fenced)
            {
                _fenced.TryAdd((commit.Holder, commit.Slices[i].Partition), commit.ObjectId);
            }
        }
        return outcomes;
    }

    public Task<IReadOnlyList<Lease>> TakeAsync(Guid incarnation, IReadOnlyCollection<HeldLease> observed) => Mutation != Mutation.KeepTheEpoch
        ? store.TakeLeasesAsync(incarnation, observed, CancellationToken.None)
        : store.Executor.WriteAsync<IReadOnlyList<Lease>>(
            sql => [.. LeaseSql.TakeFree(sql, incarnation, observed).Select(taken => LowerEpoch(sql, taken))], CancellationToken.None);

    public async Task<IReadOnlyList<Lease>> TakeAsLeaderAsync(Guid incarnation, IReadOnlyList<LeaderClaim> claims)
    {
        foreach (LeaderClaim claim in Mutation == Mutation.AcceptLowerTerm ? claims : [])
        {
            await store.Executor.WriteAsync(
                sql => sql.Execute("UPDATE partition_leases SET raft_term = 0 WHERE group_id = @group", ("@group", claim.Group)), CancellationToken.None);
        }
        return await store.TakeQuorumLeasesAsync(incarnation, claims, CancellationToken.None);
    }

    private static Lease LowerEpoch(SqlSession sql, Lease taken)
    {
        sql.Execute(
            $"UPDATE partition_leases SET epoch = @epoch {OnePartition}",
            ("@epoch", taken.Epoch - 1), ("@topic", taken.Partition.Topic.Value), ("@partition", taken.Partition.Partition));
        return taken with { Epoch = taken.Epoch - 1 };
    }

    public async Task<SessionRenewal> RenewAsync(Guid incarnation, TimeSpan timeToLive, SessionReport report)
    {
        SessionRenewal renewal = await store.RenewSessionAsync(incarnation, timeToLive, report, CancellationToken.None);
        return Mutation == Mutation.ReviveWithoutLeases && renewal.Outcome == RenewalOutcome.Revived ? SessionRenewal.Renewed : renewal;
    }

    public Task<int> CutAsync(long milestone, NodeLogTails tails) => store.Executor.WriteAsync(
        sql =>
        {
            if (Mutation is not (Mutation.KeepTransactionalIds or Mutation.KeepOffsetsBeyondEnd))
            {
                return CutSql.Cut(sql, milestone, tails);
            }
            string table = Mutation == Mutation.KeepTransactionalIds ? "transactional_ids" : "group_offsets";
            sql.ExecuteOnce($"CREATE TABLE kept AS SELECT * FROM {table}");
            int lowered = CutSql.Cut(sql, milestone, tails);
            sql.ExecuteOnce($"INSERT OR REPLACE INTO {table} SELECT * FROM kept");
            sql.ExecuteOnce("DROP TABLE kept");
            return lowered;
        },
        CancellationToken.None);

    public async Task<bool> FinishTakeOverAsync(Guid taker, long milestone)
    {
        if (Mutation == Mutation.AdvanceByConstant)
        {
            // Every copy then seems to be of the era before the new one.
            await store.Executor.WriteAsync(
                sql => sql.Execute("UPDATE cluster SET milestone = @last WHERE taker = @me", ("@last", milestone - 1), ("@me", taker)),
                CancellationToken.None);
        }
        return await store.FinishTakeOverAsync(taker, milestone, CancellationToken.None);
    }

    /// <summary>The lease that a write of a consumer group must hold.</summary>
    public CoordinatorLease? Required(CoordinatorLease? lease) => Mutation == Mutation.WriteGroupsWithoutLease ? null : lease;

    public Task<IReadOnlyList<StoredMembers>> ListMembersAsync(Func<string, bool>? isWanted) => Mutation == Mutation.LoseGroupMembers
        ? Task.FromResult<IReadOnlyList<StoredMembers>>([]) : store.ListMembersAsync(CancellationToken.None, isWanted);

    public async Task<CompactionOutcome> CompactAsync(CompactionCommit commit) => await store.CommitCompactionAsync(
        Mutation == Mutation.CompactWithoutLease
            && await store.ReadLeasesAsync([commit.Partition], CancellationToken.None) is [{ Holder: { } holder } lease]
            ? commit with { Holder = holder, Epoch = lease.Epoch } : commit,
        CancellationToken.None);

    public Task<int> EndExpiredAsync(Guid me, TimeSpan steadyFor) =>
        store.EndExpiredSessionsAsync(me, Mutation == Mutation.JudgeDeathWithoutSteadyTime ? TimeSpan.Zero : steadyFor, CancellationToken.None);

    public async Task<IReadOnlyList<ProducerStateSlices?>> FindProducersAsync(IReadOnlyCollection<TopicPartition> partitions) =>
        Mutation == Mutation.LoseProducerStates
            ? new ProducerStateSlices?[partitions.Count] : await store.FindProducerStatesAsync(partitions, CancellationToken.None);

    public async Task<TopicConfig> ChangeConfigAsync(TopicId topic, Func<TopicConfig, TopicConfig> change)
    {
        TopicConfig config = await store.ChangeTopicConfigAsync(topic, change, CancellationToken.None);
        if (Mutation == Mutation.HideTopicChanges)
        {
            await store.Executor.WriteAsync(sql => sql.Execute("UPDATE topics SET changed = 0"), CancellationToken.None);
        }
        return config;
    }

    public Task DeleteAsync(TopicId topic) => Mutation != Mutation.KeepLeasesOfDeletedTopic
        ? store.DeleteTopicAsync(topic, CancellationToken.None)
        : store.Executor.WriteAsync(
            sql =>
            {
                List<(int Partition, LeaseFence Fence)> before = sql.Query(
                    "SELECT partition, epoch, holder, end_offset FROM partition_leases WHERE topic_id = @topic",
                    row => (row.Int(0), new LeaseFence(row.Long(1), row.GuidOrNull(2), row.Long(3))), ("@topic", topic.Value));
                TopicSql.Delete(sql, topic);
                before.ForEach(lease => Set(sql, new TopicPartition(topic, lease.Partition), lease.Fence));
                return true;
            },
            CancellationToken.None);

    public Task<int> PruneAsync(int limit) => Mutation switch
    {
        Mutation.KeepObjectsOfDeletedTopic => Task.FromResult(0),
        Mutation.PruneProducerStates => store.Executor.WriteAsync(
            sql =>
            {
                List<(Guid Topic, int Partition, string? Slices)> before = sql.Query(
                    "SELECT topic_id, partition, state_slices FROM partition_leases", row => (row.Guid(0), row.Int(1), row.IsNull(2) ? null : row.Text(2)));
                sql.Execute("UPDATE partition_leases SET state_slices = NULL");
                int pruned = ObjectSql.Prune(sql, limit);
                before.ForEach(lease => sql.Execute(
                    $"UPDATE partition_leases SET state_slices = @slices {OnePartition}",
                    ("@slices", lease.Slices), ("@topic", lease.Topic), ("@partition", lease.Partition)));
                return pruned;
            },
            CancellationToken.None),
        _ => store.PruneAsync(limit, CancellationToken.None),
    };

    private bool IsLetThrough(ObjectCommit commit, TopicPartition partition) => Mutation switch
    {
        Mutation.SkipTheFence => true,
        Mutation.CommitAfterFencedSlice => _fenced.TryGetValue((commit.Holder, partition), out Guid fenced) && fenced != commit.ObjectId,
        _ => false,
    };

    // Runs the real transaction on rows that match, so that its conditions hold whoever leads. The slice's start still counts,
    // except after a fenced slice.
    private SliceOutcome[] CommitUnfenced(SqlSession sql, ObjectCommit commit, HashSet<TopicPartition> unfenced)
    {
        SliceCommit[] slices = [.. commit.Slices.Where(s => unfenced.Contains(s.Partition))];
        List<LeaseFence>[] before = Array.ConvertAll(slices, s => sql.Query(
            $"SELECT epoch, holder, end_offset FROM partition_leases {OnePartition}",
            row => new LeaseFence(row.Long(0), row.GuidOrNull(1), row.Long(2)), ("@topic", s.Partition.Topic.Value), ("@partition", s.Partition.Partition)));
        for (int i = 0; i < slices.Length; i++)
        {
            if (before[i] is [LeaseFence fence])
            {
                Set(sql, slices[i].Partition, new LeaseFence(
                    slices[i].Epoch, commit.Holder, Mutation == Mutation.CommitAfterFencedSlice ? slices[i].BaseOffset : fence.End));
            }
        }
        SliceOutcome[] outcomes = CommitSql.Commit(sql, commit);
        for (int i = 0; i < slices.Length; i++)
        {
            if (before[i] is [LeaseFence fence])
            {
                bool committed = outcomes[commit.Slices.ToList().IndexOf(slices[i])] == SliceOutcome.Committed;
                Set(sql, slices[i].Partition, fence with { End = committed ? slices[i].EndOffset : fence.End });
            }
        }
        return outcomes;
    }

    private static void Set(SqlSession sql, TopicPartition partition, LeaseFence fence) => sql.Execute(
        $"UPDATE partition_leases SET epoch = @epoch, holder = @holder, end_offset = @end {OnePartition}",
        ("@epoch", fence.Epoch), ("@holder", fence.Holder), ("@end", fence.End), ("@topic", partition.Topic.Value), ("@partition", partition.Partition));

    private readonly record struct LeaseFence(long Epoch, Guid? Holder, long End);
}
