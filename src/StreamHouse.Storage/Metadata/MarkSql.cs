using System.Security.Cryptography;
using System.Text;
using StreamHouse.Broker.Metadata;

namespace StreamHouse.Storage.Metadata;

/// <summary>Computes <see cref="ChangeMarks"/>. It reads no row of the manifest, and writers need not count their changes.</summary>
internal static class MarkSql
{
    public static ChangeMarks Read(SqlSession session) => new(
        Hash(session, "SELECT max(changed) || ' topics' FROM topics UNION ALL SELECT version || ' rights' FROM access_version "
            + $"UNION ALL SELECT name || '=' || value FROM cluster_settings WHERE name <> '{ServerStarts.Name}' "
            + $"AND name NOT LIKE '{SettingJournal.Prefix}%' "
            + "UNION ALL SELECT revision || ' schemas' FROM registry WHERE revision > 0"),
        Hash(session, "SELECT count(*) || ' ' || sum(end_offset + log_start_offset + compacted_offset + replicas_revision) FROM partition_leases "
            + "UNION ALL SELECT count(*) || ' ids ' || sum(version) FROM transactional_ids"),
        ReadOffsets(session));

    // Idle consumers commit the same offsets again, so the times must not count. The squares keep a reset from hiding another group's progress.
    private static string ReadOffsets(SqlSession session) => Hash(
        session,
        """
        SELECT count(*) || ' ' || sum(("offset" % 1000000007 + 2) * ("offset" % 1000000007 + 2 + partition) % 1000000007) FROM group_offsets
        UNION ALL SELECT count(*) || ' queues ' || sum(version % 1000000007) FROM queue_partitions HAVING count(*) > 0
        """);

    private static string Hash(SqlSession session, string query) => Convert.ToHexStringLower(
        SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', session.Query(query, static row => row.TextOrNull(0)).Order(StringComparer.Ordinal)))), 0, 8);
}
