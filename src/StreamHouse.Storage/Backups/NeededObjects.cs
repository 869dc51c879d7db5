using System.Runtime.CompilerServices;
using StreamHouse.Broker.Checkpoints;
using StreamHouse.Broker.Segments;
using StreamHouse.Storage.Checkpoints;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Sqlite;

namespace StreamHouse.Storage.Backups;

/// <summary>The objects that the live topics of some checkpoints need. A temporary database sorts them, so memory does not grow with them.</summary>
internal sealed class NeededObjects : IDisposable
{
    private readonly SqlSession _session;

    public NeededObjects(TimeProvider clock)
    {
        _session = SqliteConnections.OpenTemporary(clock);
        _session.ExecuteOnce(
            "PRAGMA cache_size = -16384; CREATE TABLE needed (key text PRIMARY KEY, bytes bigint, has_records integer) WITHOUT ROWID");
    }

    public ObjectCount Total => _session.Query("SELECT count(*), coalesce(sum(bytes), 0) FROM needed", row => new ObjectCount(row.Long(0), row.Long(1)))[0];

    public long LargestBytes => _session.Scalar("SELECT max(bytes) FROM needed") ?? 0;

    public void Add(CheckpointDatabase checkpoint) => new SqlTransactions(_session).Write(session => checkpoint.Session.Stream(
        """
        SELECT key, bytes, EXISTS (
                   SELECT 1 FROM segments s CROSS JOIN topics t CROSS JOIN partition_leases l
                    WHERE s.object_id = o.id AND t.id = s.topic_id AND t.deleted_at IS NULL
                      AND l.topic_id = s.topic_id AND l.partition = s.partition AND s.end_offset > l.log_start_offset)
          FROM objects o
         WHERE EXISTS (SELECT 1 FROM segments s CROSS JOIN topics t WHERE s.object_id = o.id AND t.id = s.topic_id AND t.deleted_at IS NULL)
        """).Sum(row => (long)session.Execute(
            "INSERT INTO needed VALUES (@key, @bytes, @has) ON CONFLICT (key) DO UPDATE SET has_records = 1 WHERE has_records < @has",
            ("@key", row[0]), ("@bytes", row[1]), ("@has", row[2]))));

    public bool Contains(string key) => _session.Scalar("SELECT 1 FROM needed WHERE key = @key", ("@key", key)) is not null;

    /// <summary>Returns each object with the size that a store has of it. It walks both lists in key order.</summary>
    public async IAsyncEnumerable<NeededObject> CompareAsync(IObjectStore store, Guid clusterId, [EnumeratorCancellation] CancellationToken ct)
    {
        await using IAsyncEnumerator<StoredObject> listed = store.ListAllAsync(SegmentKeys.DataPrefix(clusterId), ct).GetAsyncEnumerator(ct);
        bool hasMore = await listed.MoveNextAsync();
        foreach (object?[] row in _session.Stream("SELECT key, bytes, has_records FROM needed ORDER BY key"))
        {
            string key = (string)row[0]!;
            while (hasMore && string.CompareOrdinal(listed.Current.Key, key) < 0)
            {
                hasMore = await listed.MoveNextAsync();
            }
            yield return new NeededObject(key, (long)row[1]!, hasMore && listed.Current.Key == key ? listed.Current.Bytes : null, (long)row[2]! == 1);
        }
    }

    /// <summary>Checks that a store has each object with records at its size.</summary>
    public async Task RequireAllAsync(IObjectStore store, Guid clusterId, CancellationToken ct)
    {
        await foreach (NeededObject needed in CompareAsync(store, clusterId, ct))
        {
            if (needed is { HasRecords: true, Problem: { } problem })
            {
                throw CheckpointFiles.Damaged(store, needed.Key, problem);
            }
        }
    }

    public void Dispose() => _session.Dispose();
}

/// <summary>An object of a checkpoint, and its size in a store. That is null if the store lacks it.</summary>
/// <remarks>If all its records are trimmed, it stays only for the state of their producers. A leader can do without that.</remarks>
internal readonly record struct NeededObject(string Key, long Bytes, long? FoundBytes, bool HasRecords)
{
    public string? Problem => FoundBytes == Bytes ? null : FoundBytes is null ? "It is missing." : $"It has {FoundBytes} bytes instead of {Bytes}.";
}

/// <summary>A number of objects, and their size.</summary>
public readonly record struct ObjectCount(long Objects, long Bytes)
{
    internal ObjectCount With(long bytes) => new(Objects + 1, Bytes + bytes);
}
