using StreamHouse.Contracts.Security;

namespace StreamHouse.Storage.Metadata;

/// <summary>Transactions on <c>access_rules</c> and <c>access_version</c>.</summary>
internal static class AccessSql
{
    public static long ReadVersion(SqlSession session) => session.Scalar("SELECT version FROM access_version")!.Value;

    public static AccessDocuments Read(SqlSession session) => new(
        ReadVersion(session),
        session.Query("SELECT id, document FROM access_rules", row => KeyValuePair.Create(row.Text(0), row.Text(1)))
            .ToDictionary(StringComparer.Ordinal));

    /// <summary>Reads the documents that have changed since a version, or else all.</summary>
    public static AccessDocuments ReadSince(SqlSession session, long since)
    {
        long version = ReadVersion(session);
        return SettingJournal.TryReadRules(session, since, version) is { } ids
            ? new(version, new Dictionary<string, string>()) { Changed = ids.ToDictionary(static id => id, id => Find(session, id)) }
            : Read(session);
    }

    // The update locks the version's row, so changes take effect one after the other.
    public static bool TryChange(SqlSession session, long knownVersion, IReadOnlyDictionary<string, string?> changes)
    {
        if (session.Execute("UPDATE access_version SET version = version + 1 WHERE version = @known", ("@known", knownVersion)) == 0)
        {
            return false;
        }
        session.ExecuteMany("DELETE FROM access_rules WHERE id = @id", changes.Keys.ToList(), ["@id"], static (id, values) => values[0] = id);
        List<KeyValuePair<string, string?>> stored = [.. changes.Where(c => c.Value is not null)];
        session.ExecuteMany(
            "INSERT INTO access_rules (id, document) VALUES (@id, @document)", stored, ["@id", "@document"],
            static (rule, values) => (values[0], values[1]) = (rule.Key, rule.Value));
        SettingJournal.NoteRules(session, knownVersion + 1, changes.Keys);
        return true;
    }

    private static string? Find(SqlSession session, string id) =>
        session.Query("SELECT document FROM access_rules WHERE id = @id", static row => row.Text(0), ("@id", id)).SingleOrDefault();
}
