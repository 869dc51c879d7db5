using System.Globalization;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Transactions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;

namespace StreamHouse.Storage.Metadata;

/// <summary>
/// The cut, which ends a repair. The column <c>partition_leases.verdicts</c> has "producer:number:epoch:end", with commas between them.
/// </summary>
internal static class CutSql
{
    private const string OnePartition = "topic_id = @topic AND partition = @partition";

    public static int TakeVerdicts(SqlSession session, long milestone)
    {
        ClusterVersion.Raise(session);
        RepairSql.LockMilestone(session, milestone);
        ILookup<TopicPartition, StoredTransaction> decided = ListDecided(session);

        // An earlier cut may have left verdicts, whose transactional ids are gone.
        Store(
            session, LeaseSql.List(session).FindAll(l => !l.TopicDeleted && decided.Contains(l.Partition)),
            lease => (lease.Verdicts ?? []).Concat(VerdictsOf(lease, decided[lease.Partition])));

        // A repeated repair must not judge these rows again, because the replay has changed the leases.
        return session.Execute("DELETE FROM transactional_ids WHERE state = @state", ("@state", (int)TransactionState.PrepareCommit));
    }

    public static int Cut(SqlSession session, long milestone, NodeLogTails tails)
    {
        ClusterVersion.Raise(session);
        RepairSql.LockMilestone(session, milestone);
        DropTails(session, tails);
        MirrorSql.EndReplicas(session, topic: null);
        foreach (Lease tailed in LeaseSql.List(session).Where(l => l.Replicas is not null || tails.Ends.GetValueOrDefault(l.GroupId) > l.EndOffset))
        {
            MirrorSql.StopRepaired(session, tailed.Partition.Topic);
        }
        Store(
            session, LeaseSql.List(session).FindAll(
                l => !l.TopicDeleted && (l.OpenTransactions.Count > 0 || l.Replicas is not null || tails.Ends.ContainsKey(l.GroupId))),
            lease => lease.Verdicts ?? []);
        session.Execute("DELETE FROM transactional_ids");
        session.Execute("DELETE FROM staged_offsets");

        // The checkpoints that an old copy knows may be gone, with their objects.
        session.Execute("DELETE FROM holds");
        return LowerOffsets(session, tails);
    }

    /// <summary>Cuts one partition that may have lost its last records and markers, while the rest of the cluster runs.</summary>
    public static void CutPartition(SqlSession session, Refounding plan)
    {
        TopicPartition partition = plan.Lease.Partition;
        string group = AgentGroupOf(session, partition.Topic);
        AbortOpen(session, group, other => other == partition);
        MirrorSql.EndReplicas(session, partition.Topic);
        HashSet<long> producers = [.. plan.Producers];
        IEnumerable<CommitVerdict> verdicts = TransactionSql.List(session, group, onlyUnfinished: false)
            .Where(row => row.IsCommitted && producers.Contains(row.Producer.Id))
            .Select(row => new CommitVerdict(row.Producer.Id, row.Number, (row.Previous ?? row.Producer).Epoch, CopiedEnd: -1));
        Store(session, LeaseSql.Read(session, [partition]), _ => verdicts);
        session.Execute(
            $"""UPDATE group_offsets SET "offset" = @end, leader_epoch = -1 WHERE {OnePartition} AND "offset" > @end""",
            ("@topic", partition.Topic.Value), ("@partition", partition.Partition), ("@end", plan.EndOffset));
    }

    /// <summary>Aborts the open transactions that have written to a topic which another one replaces.</summary>
    public static void CutTopic(SqlSession session, TopicId topic) =>
        AbortOpen(session, AgentGroupOf(session, topic), partition => partition.Topic == topic);

    public static bool Finish(SqlSession session, HeldLease lease, Guid holder) => session.Execute(
        $"UPDATE partition_leases SET verdicts = NULL WHERE {OnePartition} AND epoch = @epoch AND holder = @me",
        ("@topic", lease.Partition.Topic.Value), ("@partition", lease.Partition.Partition), ("@epoch", lease.Epoch), ("@me", holder)) == 1;

    public static CommitVerdict[]? Parse(string? column) => column is null ? null : Array.ConvertAll(
        column.Split(',', StringSplitOptions.RemoveEmptyEntries),
        static text =>
        {
            long[] numbers = Array.ConvertAll(text.Split(':'), static n => long.Parse(n, CultureInfo.InvariantCulture));
            return new CommitVerdict(numbers[0], (int)numbers[1], (short)numbers[2], numbers[3]);
        });

    private static string AgentGroupOf(SqlSession session, TopicId topic) =>
        session.Query("SELECT coalesce(agent_group, '') FROM topics WHERE id = @id", row => row.Text(0), ("@id", topic.Value))[0];

    // Otherwise they could commit without their records in the lost partitions.
    private static void AbortOpen(SqlSession session, string agentGroup, Func<TopicPartition, bool> isLost)
    {
        foreach (StoredTransaction listed in TransactionSql.List(session, agentGroup, onlyUnfinished: true))
        {
            while (TransactionSql.Find(session, agentGroup, listed.Id) is { State: TransactionState.Ongoing } open && open.Partitions.Any(isLost))
            {
                TransactionSql.TryChange(session, agentGroup, ForcedAbort.Of(open));
            }
        }
    }

    private static void Store(SqlSession session, List<Lease> leases, Func<Lease, IEnumerable<CommitVerdict>> verdictsOf) => session.ExecuteMany(
        $"UPDATE partition_leases SET verdicts = @verdicts WHERE {OnePartition}", leases, ["@topic", "@partition", "@verdicts"],
        (lease, values) => (values[0], values[1], values[2]) = (lease.Partition.Topic.Value, lease.Partition.Partition, Format(verdictsOf(lease))));

    // Without a tail, the copy has all records of a decided transaction. If it is not open there, the partition needs no verdict.
    // The end of a transaction may have raised the epoch.
    private static IEnumerable<CommitVerdict> VerdictsOf(Lease lease, IEnumerable<StoredTransaction> decided) => decided
        .Where(row => lease.NodeLog is not null || lease.Replicas is not null
            || lease.OpenTransactions.Any(open => open.ProducerId == row.Producer.Id))
        .Select(row => new CommitVerdict(row.Producer.Id, row.Number, (row.Previous ?? row.Producer).Epoch, lease.EndOffset));

    private static string Format(IEnumerable<CommitVerdict> verdicts) =>
        string.Join(',', verdicts.Select(v => string.Create(CultureInfo.InvariantCulture, $"{v.ProducerId}:{v.Number}:{v.Epoch}:{v.CopiedEnd}")));

    // Only the partitions of a transaction get its verdict. The others never get its marker, so there it would commit the next transaction.
    private static ILookup<TopicPartition, StoredTransaction> ListDecided(SqlSession session) =>
        session.Query(
            "SELECT agent_group, id FROM transactional_ids WHERE state = @state ORDER BY agent_group, id",
            row => (AgentGroup: row.Text(0), Id: row.Text(1)), ("@state", (int)TransactionState.PrepareCommit))
        .Select(key => TransactionSql.Find(session, key.AgentGroup, key.Id)!)
        .SelectMany(row => row.Partitions, (row, partition) => (Partition: partition, Row: row))
        .ToLookup(v => v.Partition, v => v.Row);

    // The recovery of a node log skips the records of deleted groups. Without its tail, a partition may end in an earlier transaction than the
    // decided one, so it loses its verdicts.
    private static void DropTails(SqlSession session, NodeLogTails tails)
    {
        session.Execute(
            "UPDATE partition_leases SET node_log = NULL, verdicts = NULL WHERE node_log <> @log", ("@log", tails.NodeLog ?? Guid.Empty));
        if (tails.Dropped.Count > 0)
        {
            session.Execute("UPDATE group_ids SET next_id = @next WHERE next_id < @next", ("@next", tails.Dropped.Max() + 1));
        }
        foreach (long group in tails.Dropped)
        {
            long next = session.Scalar("UPDATE group_ids SET next_id = next_id + 1 RETURNING next_id")!.Value - 1;
            session.Execute(
                "UPDATE partition_leases SET group_id = @next, verdicts = NULL WHERE group_id = @group", ("@next", next), ("@group", group));
            session.Execute(
                $"INSERT INTO deleted_groups (group_id, node_log, deleted_at) VALUES (@group, @log, {session.Dialect.Now})",
                ("@group", group), ("@log", tails.NodeLog));
        }
    }

    // The record that a lowered offset follows may have another epoch. Replicas keep their tails, so their offsets stay.
    private static int LowerOffsets(SqlSession session, NodeLogTails tails) => session.ExecuteMany(
        $"""UPDATE group_offsets SET "offset" = @end, leader_epoch = -1 WHERE group_id = @group AND {OnePartition} AND "offset" > @end""",
        session.Query(
            """
            SELECT o.group_id, o.topic_id, o.partition, l.group_id, l.end_offset
              FROM group_offsets o JOIN partition_leases l ON l.topic_id = o.topic_id AND l.partition = o.partition
             WHERE o."offset" > l.end_offset AND l.replicas IS NULL
            """,
            row => (Group: row.Text(0), Topic: row.Guid(1), Partition: row.Int(2), End: tails.Ends.GetValueOrDefault(row.Long(3), row.Long(4)))),
        ["@group", "@topic", "@partition", "@end"],
        (offset, values) => (values[0], values[1], values[2], values[3]) = (offset.Group, offset.Topic, offset.Partition, offset.End)).Sum();
}
