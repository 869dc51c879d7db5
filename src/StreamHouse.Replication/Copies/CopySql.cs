using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Replication.Copies;

/// <summary>Transactions on <c>object_copies</c> and <c>control_objects</c>.</summary>
internal static class CopySql
{
    private const string Rows = "SELECT key, node_id, put, checksum, bytes, state, stored_at FROM object_copies";

    public static bool Register(SqlSession session, CopyRow file, CopyOrigin origin)
    {
        if (session.Scalar("SELECT state FROM raft_nodes WHERE id = @id", ("@id", file.Node)) is null or (int)NodeState.Left)
        {
            throw new NodeUnavailableException($"Node {file.Node} has left the cluster, so it takes no copies.");
        }
        List<CopyRow> rows = Find(session, file.Key);
        CopyRow? known = rows.Find(row => row.State != CopyState.Marked);
        bool isMarked = rows.Exists(row => row.Node == file.Node && row.State == CopyState.Marked);
        bool isAccepted = origin switch
        {
            // A late copy of a deleted object must not bring it back.
            CopyOrigin.Put => known is null ? !rows.Exists(row => row.Put == file.Put) : known.Matches(file) && (known.Put == file.Put || known.Put == 0),
            CopyOrigin.Repair => !isMarked && known is not null && known.Matches(file),
            _ => !isMarked,
        };
        if (isAccepted)
        {
            bool isSound = known?.Matches(file) ?? true;
            Insert(session, known is null ? file : known with { Node = file.Node, State = isSound ? CopyState.Sound : CopyState.Damaged });
            if (isSound && known is { Checksum: null })
            {
                session.Execute("UPDATE object_copies SET checksum = @checksum WHERE key = @key", ("@checksum", (long?)file.Checksum), ("@key", file.Key));
            }
        }
        return isAccepted;
    }

    public static void Insert(SqlSession session, CopyRow copy) => session.Execute(
        $"INSERT OR REPLACE INTO object_copies VALUES (@key, @node, @state, @put, @checksum, @bytes, coalesce(nullif(@at, 0), {session.Dialect.Now}))",
        ("@key", copy.Key), ("@node", copy.Node), ("@state", (int)copy.State), ("@put", copy.Put), ("@checksum", (long?)copy.Checksum),
        ("@bytes", copy.Bytes), ("@at", copy.StoredAt));

    public static bool Forget(SqlSession session, string key, int node) =>
        session.Execute("DELETE FROM object_copies WHERE key = @key AND node_id = @node", ("@key", key), ("@node", node)) == 1;

    public static int ForgetNode(SqlSession session, int node) => session.Execute("DELETE FROM object_copies WHERE node_id = @node", ("@node", node));

    public static List<CopyRow> Find(SqlSession session, string key) => session.Query($"{Rows} WHERE key = @key ORDER BY node_id", Map, ("@key", key));

    public static List<CopyRow> ListOfNode(SqlSession session, int node, string after, int limit) => session.Query(
        $"{Rows} WHERE key > @after AND node_id = @node ORDER BY key LIMIT @limit", Map, ("@after", after), ("@node", node), ("@limit", limit));

    /// <summary>All rows of the next keys.</summary>
    public static List<CopyRow> ListKeys(SqlSession session, string after, int keys) => session.Query(
        $"""
        {Rows} WHERE key > @after
           AND key <= (SELECT max(key) FROM (SELECT DISTINCT key FROM object_copies WHERE key > @after ORDER BY key LIMIT @keys))
         ORDER BY key, node_id
        """,
        Map, ("@after", after), ("@keys", keys));

    public static List<string> ListMarked(SqlSession session, int node, int limit) => session.Query(
        "SELECT key FROM object_copies WHERE node_id = @node AND state <> 0 AND state = 2 ORDER BY key LIMIT @limit",
        row => row.Text(0), ("@node", node), ("@limit", limit));

    public static List<StoredObject> ListObjects(SqlSession session, string prefix, string? after, int limit)
    {
        // No key has a character from DEL on.
        (string, object?)[] range = [("@after", after ?? ""), ("@prefix", prefix), ("@end", prefix + '\u007f'), ("@limit", limit)];
        const string InRange = "key >= max(@after, @prefix) AND key > @after AND key < @end";
        return
        [
            .. session.Query(
                    $"SELECT key, max(bytes), min(stored_at) FROM object_copies WHERE {InRange} AND state <> 2 GROUP BY key ORDER BY key LIMIT @limit",
                    MapObject, range)
                .Concat(session.Query($"SELECT key, length(content), stored_at FROM control_objects WHERE {InRange} ORDER BY key LIMIT @limit", MapObject, range))
                .OrderBy(stored => stored.Key, StringComparer.Ordinal).Take(limit),
        ];
    }

    public static bool Delete(SqlSession session, string key) =>
        session.Execute("UPDATE object_copies SET state = 2 WHERE key = @key", ("@key", key))
        + session.Execute("DELETE FROM control_objects WHERE key = @key", ("@key", key)) > 0;

    /// <summary>Marks a copy if the other nodes of <paramref name="live"/> have all the copies that the object needs.</summary>
    public static bool MarkSurplus(SqlSession session, string key, int node, IReadOnlySet<int> live, int wanted) =>
        Find(session, key).Count(row => row.Node != node && row.State == CopyState.Sound && live.Contains(row.Node)) >= wanted
        && session.Execute("UPDATE object_copies SET state = 2 WHERE key = @key AND node_id = @node", ("@key", key), ("@node", node)) == 1;

    /// <summary>Whether an object of a node lacks copies on the members.</summary>
    /// <param name="session">The transaction.</param>
    /// <param name="node">A node that is not a member.</param>
    /// <param name="wanted">The copies of each object.</param>
    /// <param name="ignoresSole">Leaves out the objects that only this node has.</param>
    public static bool IsNeeded(SqlSession session, int node, int wanted, bool ignoresSole) => session.Scalar(
        """
        SELECT 1 FROM object_copies c WHERE c.node_id = @node AND c.state = 0
           AND (SELECT count(*) FROM object_copies o CROSS JOIN raft_nodes n
                 WHERE o.key = c.key AND o.state = 0 AND n.id = o.node_id AND n.state = @member) BETWEEN @least AND @wanted - 1
         LIMIT 1
        """,
        ("@node", node), ("@member", (int)NodeState.Member), ("@least", ignoresSole ? 1 : 0), ("@wanted", wanted)) is not null;

    /// <summary>Counts the objects with records that have no sound copy, or none on one node.</summary>
    public static long CountLost(SqlSession session, int? node = null) => session.Scalar(
        """
        SELECT count(*) FROM objects o WHERE o.state = 'live'
           AND NOT EXISTS (SELECT 1 FROM object_copies c WHERE c.key = o.key AND c.state = 0 AND coalesce(@node, c.node_id) = c.node_id)
        """,
        ("@node", node))!.Value;

    public static bool TryStoreControl(SqlSession session, string key, byte[] content, long storedAt = 0) => session.Execute(
        $"INSERT INTO control_objects VALUES (@key, @content, coalesce(nullif(@at, 0), {session.Dialect.Now})) ON CONFLICT (key) DO NOTHING",
        ("@key", key), ("@content", content), ("@at", storedAt)) == 1;

    public static byte[]? ReadControl(SqlSession session, string key) =>
        session.Query("SELECT content FROM control_objects WHERE key = @key", row => row.Bytes(0), ("@key", key)).SingleOrDefault();

    private static StoredObject MapObject(SqlRow row) => new(row.Text(0), row.Long(1), DateTimeOffset.FromUnixTimeMilliseconds(row.Long(2)));

    private static CopyRow Map(SqlRow row) => new(row.Text(0), row.Int(1), row.Long(2), row.IsNull(3) ? null : (uint)row.Long(3), row.Long(4))
    {
        State = (CopyState)row.Int(5),
        StoredAt = row.Long(6),
    };
}
