using StreamHouse.Contracts.Cluster;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Replication.Rosters;

/// <summary>Transactions on <c>raft_cluster</c> and <c>raft_nodes</c>.</summary>
internal static class RosterSql
{
    /// <summary>The roster has this many of the nodes that have left. The table keeps all, so that none returns.</summary>
    private const int LeftShown = 8;

    /// <summary>A recovery skips this many ids, because the lost metadata may have given them out.</summary>
    private const int IdsPerGeneration = 10_000;

    private const string Columns =
        "id, folder, name, address, zone, program_version, schema_version, starts, run, state, seated, successor, forced";

    public static Roster Read(SqlSession session)
    {
        List<RosterEntry> nodes = session.Query(
            $"""
            SELECT {Columns} FROM raft_nodes
             WHERE state <> @left OR seated = 1 OR id IN (SELECT id FROM raft_nodes WHERE state = @left ORDER BY id DESC LIMIT {LeftShown})
             ORDER BY id
            """,
            Map, ("@left", (int)NodeState.Left));
        return session.Query(
            "SELECT roster_version, voters, copies, phase FROM raft_cluster",
            row => new Roster(row.Long(0), new ClusterShape(row.Int(1), row.Int(2)), (ClusterPhase)row.Int(3), nodes))[0];
    }

    /// <summary>The cluster and its generation, which the next node id reveals. The tables do not know the recoverer.</summary>
    public static ClusterStamp ReadStamp(SqlSession session) => session.Query(
        "SELECT id, next_node_id FROM cluster, raft_cluster", row => new ClusterStamp(row.Guid(0), row.Int(1) / IdsPerGeneration, 0))[0];

    public static RosterEntry? FindFolder(SqlSession session, Guid folder) =>
        session.Query($"SELECT {Columns} FROM raft_nodes WHERE folder = @folder", Map, ("@folder", folder)).SingleOrDefault();

    /// <summary>Makes the founder the only node.</summary>
    public static void Found(SqlSession session, RosterEntry founder, ClusterShape shape)
    {
        session.Execute("DELETE FROM raft_cluster");
        session.Execute("DELETE FROM raft_nodes");
        session.Execute(
            "INSERT INTO raft_cluster VALUES (1, 1, @next, @voters, @copies, @phase, 0)",
            ("@next", founder.Id + 1), ("@voters", shape.Voters), ("@copies", shape.Copies), ("@phase", (int)ClusterPhase.Forming));
        Store(session, founder with { IsSeated = true });
    }

    /// <summary>Makes a survivor the only seated node.</summary>
    public static void Recover(SqlSession session, RosterEntry survivor, int generation)
    {
        session.Execute("UPDATE raft_nodes SET seated = 0");
        session.Execute("UPDATE raft_cluster SET next_node_id = max(next_node_id, @first)", ("@first", generation * IdsPerGeneration));
        Store(session, survivor with { IsSeated = true });
        SetPhase(session, ClusterPhase.Registering);
    }

    public static int NextId(SqlSession session) =>
        (int)session.Scalar("UPDATE raft_cluster SET next_node_id = next_node_id + 1 RETURNING next_node_id")!.Value - 1;

    public static bool Store(SqlSession session, RosterEntry node)
    {
        session.Execute(
            $"""
            INSERT OR REPLACE INTO raft_nodes ({Columns})
            VALUES (@id, @folder, @name, @address, @zone, @version, @schema, @starts, @run, @state, @seated, @successor, @forced)
            """,
            ("@id", node.Id), ("@folder", node.Folder), ("@name", node.Name), ("@address", node.Address), ("@zone", node.Zone),
            ("@version", node.Version), ("@schema", node.Schema), ("@starts", node.Starts), ("@run", node.Run), ("@state", (int)node.State),
            ("@seated", node.IsSeated ? 1 : 0), ("@successor", node.Successor), ("@forced", node.IsForced ? 1 : 0));
        return RaiseVersion(session);
    }

    public static bool SetSeated(SqlSession session, int id, bool isSeated) =>
        session.Execute("UPDATE raft_nodes SET seated = @seated WHERE id = @id", ("@seated", isSeated ? 1 : 0), ("@id", id)) == 1
        && RaiseVersion(session);

    public static bool SetPhase(SqlSession session, ClusterPhase phase) =>
        session.Execute("UPDATE raft_cluster SET phase = @phase", ("@phase", (int)phase)) == 1 && RaiseVersion(session);

    public static bool SetShape(SqlSession session, ClusterShape shape) =>
        session.Execute("UPDATE raft_cluster SET voters = @voters, copies = @copies", ("@voters", shape.Voters), ("@copies", shape.Copies)) == 1
        && RaiseVersion(session);

    private static bool RaiseVersion(SqlSession session) => session.Execute("UPDATE raft_cluster SET roster_version = roster_version + 1") == 1;

    private static RosterEntry Map(SqlRow row) => new(row.Int(0), row.Guid(1), row.Text(2), row.Text(3))
    {
        Zone = row.Text(4),
        Version = row.Text(5),
        Schema = row.Int(6),
        Starts = row.Long(7),
        Run = row.Guid(8),
        State = (NodeState)row.Int(9),
        IsSeated = row.Int(10) == 1,
        Successor = row.Int(11),
        IsForced = row.Int(12) == 1,
    };
}
