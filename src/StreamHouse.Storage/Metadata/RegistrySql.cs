using StreamHouse.Contracts.Schemas;

namespace StreamHouse.Storage.Metadata;

/// <summary>Transactions on <c>registry</c> and <c>registry_documents</c>.</summary>
internal static class RegistrySql
{
    private const int PageRowsMax = 2000;
    private const int PageBytesMax = 1 << 20;

    // Ids have 31 bits, so an era cannot have as many as it has producer ids.
    private const long IdsPerEra = 100_000;

    public static SchemaPage ReadHead(SqlSession session) =>
        session.Query("SELECT revision, last_id FROM registry", static row => new SchemaPage(row.Long(0), row.Long(1), [], row.Long(0)))[0];

    // The sizes come first, because a single document can have megabytes.
    public static SchemaPage Read(SqlSession session, long after)
    {
        SchemaPage head = ReadHead(session);
        List<(long Revision, long Bytes)> sizes = session.Query(
            $"""
            SELECT revision, CAST(coalesce(octet_length(document), 0) AS bigint) FROM registry_documents
             WHERE revision > @after ORDER BY revision LIMIT {PageRowsMax}
            """,
            static row => (row.Long(0), row.Long(1)), ("@after", after));
        int count = 0;
        for (long bytes = 0; count < sizes.Count && bytes < PageBytesMax; count++)
        {
            bytes += sizes[count].Bytes;
        }
        long through = count == sizes.Count && count < PageRowsMax ? head.Revision : sizes[count - 1].Revision;
        return head with
        {
            Through = through,
            Documents = session.Query(
                "SELECT id, document FROM registry_documents WHERE revision > @after AND revision <= @through ORDER BY revision",
                static row => new SchemaDocument(row.Text(0), row.TextOrNull(1)), ("@after", after), ("@through", through)),
        };
    }

    // The update locks the only row, so changes take effect one after the other, and no id is given out twice.
    public static bool TryChange(SqlSession session, long known, long lastId, IReadOnlyList<SchemaDocument> changes)
    {
        if (session.Execute(
            "UPDATE registry SET revision = @next, last_id = @id WHERE revision = @known",
            ("@next", known + changes.Count), ("@id", lastId), ("@known", known)) == 0)
        {
            return false;
        }
        session.ExecuteMany(
            """
            INSERT INTO registry_documents (id, revision, document) VALUES (@id, @revision, nullif(@document, ''))
            ON CONFLICT (id) DO UPDATE SET revision = excluded.revision, document = excluded.document
            """,
            changes.Select((change, i) => (change.Key, Revision: known + i + 1, Json: change.Json ?? "")).ToList(), ["@id", "@revision", "@document"],
            static (change, values) => (values[0], values[1], values[2]) = (change.Key, change.Revision, change.Json));
        return true;
    }

    /// <summary>Skips the ids that a lost copy of the metadata may have given out. Stored records may name them.</summary>
    public static void SkipIds(SqlSession session, long eras) =>
        session.Execute("UPDATE registry SET revision = revision + 1, last_id = last_id + @step", ("@step", eras * IdsPerEra));

    /// <summary>Returns the revision of the newest document, or 0.</summary>
    public static long ReadLastChange(SqlSession session) => session.Scalar("SELECT max(revision) FROM registry_documents") ?? 0;
}
