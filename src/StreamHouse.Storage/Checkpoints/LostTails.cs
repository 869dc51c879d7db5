using StreamHouse.Broker.Metadata;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Storage.Checkpoints;

/// <summary>Makes a loaded checkpoint independent of node logs and replicas.</summary>
internal static class LostTails
{
    /// <summary>Marks the tails of quorum partitions as lost. The cut then treats them like those in a node log that is gone.</summary>
    public static void ForgetReplicas(SqlSession session)
    {
        session.Execute(
            "UPDATE partition_leases SET node_log = @gone, replicas = NULL, replicas_revision = 0, raft_term = 0 WHERE replicas IS NOT NULL",
            ("@gone", Guid.AllBitsSet));
        session.Execute("DELETE FROM replica_holders");
    }

    /// <summary>Ends each log where its objects end, and leaves the verdicts on its open transactions to the first leader.</summary>
    public static void Cut(SqlSession session)
    {
        ForgetReplicas(session);
        long milestone = ClusterSql.ReadMilestone(session);
        CutSql.TakeVerdicts(session, milestone);
        CutSql.Cut(session, milestone, new NodeLogTails(NodeLog: null, new Dictionary<long, long>(), []));
    }
}
