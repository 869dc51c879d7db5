using System.Globalization;
using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Storage.Metadata;

/// <summary>
/// Names the settings that the last versions of the cluster have changed, so that a server need not read all of them. Each version has a row among
/// the settings. Servers before 0.7 write none, so the journal is used only while there is no such server.
/// The versions of the access rules have such rows too.
/// </summary>
internal static class SettingJournal
{
    /// <summary>The names of all its rows begin with this.</summary>
    public const string Prefix = "change ";

    /// <summary>A reader that is further behind reads all settings.</summary>
    public const int VersionsMax = 256;

    private const int NamesMax = 500;

    private const string RulesPrefix = Prefix + "rules ";

    // Its value is the version from which the journal is complete.
    private const string Floor = Prefix + "floor";

    private const string Range = $"name >= @from AND name < @to AND name LIKE '{Prefix}%'";

    /// <summary>Begins the journal if it can. The caller has raised the cluster's version.</summary>
    public static bool TryBegin(SqlSession session)
    {
        if (HasOlderServer(session))
        {
            session.Execute("DELETE FROM cluster_settings WHERE name = @name", ("@name", Floor));
            return false;
        }
        session.Execute(
            "INSERT INTO cluster_settings (name, value) VALUES (@name, @value) ON CONFLICT (name) DO NOTHING",
            ("@name", Floor), ("@value", ClusterVersion.Read(session).ToString(CultureInfo.InvariantCulture)));
        return true;
    }

    /// <summary>Notes changed settings. The caller has raised the cluster's version.</summary>
    public static void Note(SqlSession session, IEnumerable<string> names)
    {
        if (TryBegin(session))
        {
            Append(session, Prefix, ClusterVersion.Read(session), names);
        }
    }

    /// <summary>Notes the documents that a version of the access rules has changed. The caller has raised that version.</summary>
    public static void NoteRules(SqlSession session, long version, IEnumerable<string> ids)
    {
        if (ids.Count() <= NamesMax && !HasOlderServer(session))
        {
            Append(session, RulesPrefix, version, ids);
        }
    }

    /// <summary>Reads the settings that may have changed since a version. A removed one has no value.</summary>
    /// <returns>Null if the caller must read all settings.</returns>
    public static Dictionary<string, string?>? TryRead(SqlSession session, long since, long version)
    {
        if (!Reaches(since, version)
            || !long.TryParse(SettingSql.Find(session, Floor), CultureInfo.InvariantCulture, out long floor) || since < floor
            || HasOlderServer(session))
        {
            return null;
        }
        return NamesIn(ReadRows(session, Prefix, since, version))?.ToDictionary(static name => name, name => SettingSql.Find(session, name));
    }

    /// <summary>Lists the documents of the access rules that have changed since a version.</summary>
    /// <returns>Null if the caller must read all, because a version has no row.</returns>
    public static string[]? TryReadRules(SqlSession session, long since, long version) =>
        Reaches(since, version) && ReadRows(session, RulesPrefix, since, version) is var rows && rows.Count == version - since ? NamesIn(rows) : null;

    private static bool Reaches(long since, long version) => since > 0 && since <= version && version - since <= VersionsMax;

    private static void Append(SqlSession session, string prefix, long version, IEnumerable<string> names)
    {
        session.Execute(
            """
            INSERT INTO cluster_settings (name, value) VALUES (@name, @value)
            ON CONFLICT (name) DO UPDATE SET value = cluster_settings.value || excluded.value
            """,
            ("@name", RowOf(prefix, version)), ("@value", string.Concat(names.Select(static name => name + '\n'))));
        session.Execute(
            $"DELETE FROM cluster_settings WHERE {Range}", ("@from", RowOf(prefix, 0)), ("@to", RowOf(prefix, Math.Max(0, version - VersionsMax))));
    }

    private static List<string> ReadRows(SqlSession session, string prefix, long since, long version) => session.Query(
        $"SELECT value FROM cluster_settings WHERE {Range}", static row => row.Text(0),
        ("@from", RowOf(prefix, since + 1)), ("@to", RowOf(prefix, version + 1)));

    // Null if one read of all is cheaper.
    private static string[]? NamesIn(List<string> rows)
    {
        string[] names = [.. rows.SelectMany(static row => row.Split('\n', StringSplitOptions.RemoveEmptyEntries)).Distinct()];
        return names.Length > NamesMax ? null : names;
    }

    private static string RowOf(string prefix, long version) => string.Create(CultureInfo.InvariantCulture, $"{prefix}{version:D19}");

    private static bool HasOlderServer(SqlSession session) => session.Scalar(
        $"""
        SELECT 1 FROM sessions WHERE program_version LIKE '0._.%' AND program_version < '0.7'
        UNION ALL SELECT 1 FROM raft_nodes WHERE schema_version < {Migrations.WithChangeIndexes} AND state <> {(int)NodeState.Left}
        """) is not null;
}
