using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Storage.Checkpoints;

/// <inheritdoc/>
internal sealed class TopicRows : ITopicRows
{
    private readonly CheckpointDatabase _database;

    private TopicRows(CheckpointDatabase database, TopicDescription topic)
    {
        (_database, Topic, Leases) = (database, topic, LeaseSql.List(database.Session));
        database.RequireNoGaps();
        database.Write(session =>
        {
            // The time of an object's row changes when it is released. Old offsets must not expire at once.
            session.Execute("UPDATE segments SET committed_at = coalesce(committed_at, (SELECT changed_at FROM objects WHERE id = object_id))");
            Array.ForEach(BranchSql.OfGroups, table => session.Execute($"DELETE FROM {table} WHERE topic_id <> @id", ("@id", topic.Id.Value)));
            session.Execute($"UPDATE group_offsets SET committed_at = {session.Dialect.Now}");
            LostTails.Cut(session);
            QueueSettingSql.Pack(session, topic.Id);
        });
        Groups = database.Session.Query(
            "SELECT group_id FROM group_offsets UNION SELECT group_id FROM queue_partitions ORDER BY 1", static row => row.Text(0));
    }

    public TopicDescription Topic { get; }

    public IReadOnlyList<Lease> Leases { get; }

    public IReadOnlyList<string> Groups { get; }

    public static async Task<TopicRows?> LoadAsync(CheckpointContents contents, IAsyncEnumerable<byte[]> parts, string name, Guid? deleted, TimeProvider clock)
    {
        CheckpointDatabase database = await CheckpointDatabase.LoadAsync(contents, parts, key: null, new Filter(name, deleted).Select, clock);
        TopicRows? rows = null;
        try
        {
            database.Session.Execute("UPDATE topics SET deleted_at = NULL");
            return rows = TopicSql.List(database.Session) is [{ } topic] && database.Session.Scalar("SELECT count(*) FROM partition_leases") == topic.Partitions
                ? new TopicRows(database, topic)
                : null;
        }
        finally
        {
            (rows is null ? database : null)?.Dispose();
        }
    }

    public IEnumerable<byte[]> ReadPages(IReadOnlyList<string> groups)
    {
        foreach (string table in BranchSql.OfGroups)
        {
            _database.Session.ExecuteMany(
                $"DELETE FROM {table} WHERE group_id = @group", [.. Groups.Except(groups)], ["@group"], static (group, values) => values[0] = group);
        }
        return BranchSql.Copied.SelectMany(copied => RowPage.Encode(_database.Session, copied.Table, copied.Columns, "1 = 1")).Select(p => p.Page.ToArray());
    }

    public void Dispose() => _database.Dispose();

    /// <summary>Picks one topic's rows. Topics come before their rows, and slices before their objects. Only offsets may come first.</summary>
    private sealed class Filter(string name, Guid? deleted)
    {
        private readonly HashSet<Guid> _objects = [];
        private string? _id = deleted?.ToString("D");

        public IEnumerable<object?[]> Select(RowPage page)
        {
            int Column(string column) => Array.IndexOf(page.Columns, column);
            (int id, int topic, int stored) = (Column("id"), Column("topic_id"), Column("object_id"));
            if (page.Table == "topics")
            {
                _id ??= page.ReadRows().Where(row => name.Equals(row[Column("name")]) && row[Column("deleted_at")] is null)
                    .Select(row => (string?)row[id]).FirstOrDefault();
            }
            return page.Table switch
            {
                "cluster" or "cluster_settings" or "transactional_ids" => page.ReadRows(),
                _ when _id is null && BranchSql.OfGroups.Contains(page.Table) => page.ReadRows(),
                "objects" when _objects.Count > 0 => page.ReadRows().Where(row => _objects.Remove(Guid.Parse((string)row[id]!))),
                _ when _id is null || !page.MayContain(_id) => [],
                "topics" => page.ReadRows().Where(row => _id.Equals(row[id])),
                _ => topic < 0 ? [] : page.ReadRows().Where(row => _id.Equals(row[topic])).Select(NoteObject),
            };

            object?[] NoteObject(object?[] row)
            {
                _ = stored >= 0 && _objects.Add(Guid.Parse((string)row[stored]!));
                return row;
            }
        }
    }
}
