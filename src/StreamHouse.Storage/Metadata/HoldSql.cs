using StreamHouse.Broker.Metadata;
using StreamHouse.Client;
using StreamHouse.Contracts.Recovery;
using StreamHouse.PlainText;

namespace StreamHouse.Storage.Metadata;

/// <summary>Transactions on <c>holds</c> and <c>recovery</c>. Changes of holds lock the row of <c>recovery</c> first.</summary>
internal static class HoldSql
{
    /// <summary>A hold also keeps what was released this long before it. That covers transactions that had not committed yet.</summary>
    public const long MarginMs = 60_000;

    private const long LifetimeMs = 600_000;
    private const int ReasonCharsMax = 400;
    private const int Writing = (int)HoldKind.Writing;
    private const int Usable = (int)HoldKind.Checkpoint;
    private const int Retired = (int)HoldKind.Retired;
    private const int On = (int)CheckpointMode.On;
    private static readonly string IsPin = $"kind IN ({(int)HoldKind.Backup}, {(int)HoldKind.Branch})";

    /// <summary>Objects that were released at or after this time must stay. An expired hold counts until its row is removed.</summary>
    public static long HeldFrom(SqlSession session) => session.Scalar("SELECT min(began_at) FROM holds") - MarginMs ?? long.MaxValue;

    /// <summary>An expression for the time of a release. It is never before a hold, even if the clock has been set back since.</summary>
    public static string ReleasedAt(SqlSession session) =>
        $"coalesce((SELECT max(began_at) FROM holds WHERE began_at > {session.Dialect.Now}), {session.Dialect.Now})";

    public static RecoveryState Read(SqlSession session, bool withChanges)
    {
        string now = session.Dialect.Now;
        List<Hold> holds = session.Query(
            $"""
            SELECT kind, number, CASE WHEN expires_at < {now} OR began_at > {now} THEN 1 ELSE 0 END, name, taken_at, row_count, bytes, marks,
                   CASE WHEN number IN (SELECT kept_in FROM topics WHERE kept_in > 0) THEN 1 ELSE 0 END
              FROM holds ORDER BY number, kind
            """,
            static row => new Hold(
                (HoldKind)row.Int(0), row.Long(1), row.Int(2) == 1, row.IsNull(3) ? null : new(row.Text(3), Time(row, 4)!.Value, row.Long(5), row.Long(6)),
                row.TextOrNull(7)?.Split('|') is [var definitions, var logs, var offsets] ? new(definitions, logs, offsets) : null, row.Int(8) == 1));
        RecoveryState state = session.Query(
            $"SELECT {now}, mode, wanted, failure, attempts, due_since, backup_at, rebuilt, note FROM recovery",
            row => new RecoveryState(Time(row, 0)!.Value, (CheckpointMode)row.Int(1), row.Long(2), holds)
            {
                Failure = row.TextOrNull(3), Attempts = row.Long(4), DueSince = Time(row, 5), BackupAt = Time(row, 6),
                Note = row.IsNull(8) ? null : new RestoreNote(row.Int(7) == 1, row.Text(8)),
            })[0];
        return state with { Changes = withChanges ? ReadChanges(session) : null };
    }

    // The new version wakes the writer.
    public static long Request(SqlSession session)
    {
        ClusterVersion.Raise(session);
        return session.Scalar("UPDATE recovery SET wanted = next_number RETURNING wanted")!.Value;
    }

    public static long Begin(SqlSession session, Guid hold)
    {
        long number = session.Scalar(
            $"""
            UPDATE recovery SET next_number = next_number + 1, attempts = attempts + 1, due_since = coalesce(due_since, {session.Dialect.Now}),
                   mode = CASE WHEN mode = {(int)CheckpointMode.Off} THEN {On} ELSE mode END
            RETURNING next_number
            """)!.Value - 1;
        session.Execute(
            $"""
            INSERT INTO holds (id, kind, number, began_at, expires_at)
            VALUES (@id, {Writing}, @number, {session.Dialect.Now}, {session.Dialect.Now} + {LifetimeMs})
            """,
            ("@id", hold), ("@number", number));
        return number;
    }

    public static bool Complete(SqlSession session, Guid hold, CheckpointInfo checkpoint, ChangeMarks marks, long version)
    {
        Lock(session);
        if (session.Scalar(
            $"""
            UPDATE holds SET kind = {Usable}, expires_at = NULL, name = @name, taken_at = @at, row_count = @rows, bytes = @bytes, marks = @marks
             WHERE id = @id AND kind = {Writing} RETURNING number
            """,
            ("@name", checkpoint.Name), ("@at", checkpoint.TakenAt.ToUnixTimeMilliseconds()), ("@rows", checkpoint.Rows), ("@bytes", checkpoint.Bytes),
            ("@marks", $"{marks.Definitions}|{marks.Logs}|{marks.Offsets}"), ("@id", hold)) is not { } number)
        {
            return false;
        }
        session.Execute($"UPDATE recovery SET mode = {On}, attempts = 0, due_since = NULL, failure = NULL");
        session.Execute(
            "UPDATE topics SET kept_in = @number WHERE deleted_at IS NOT NULL AND kept_in IS NULL AND changed <= @version",
            ("@number", number), ("@version", version));
        return true;
    }

    public static int Fail(SqlSession session, Guid hold, string reason)
    {
        session.Execute(
            $"UPDATE recovery SET wanted = 0, failure = @reason, due_since = coalesce(due_since, {session.Dialect.Now})", ("@reason", Storable(reason)));
        return session.Execute($"UPDATE holds SET kind = {Retired}, expires_at = NULL WHERE id = @id AND kind = {Writing}", ("@id", hold));
    }

    public static bool Pin(SqlSession session, Guid hold, HoldKind kind, long number)
    {
        Lock(session);
        return session.Execute(
            $"""
            INSERT INTO holds (id, kind, number, began_at, expires_at, taken_at)
            SELECT @id, @kind, number, began_at, {session.Dialect.Now} + {LifetimeMs}, taken_at FROM holds WHERE number = @number AND kind = {Usable}
            """,
            ("@id", hold), ("@kind", (int)kind), ("@number", number)) == 1;
    }

    /// <summary>Renews a hold. It cannot end before the transaction does.</summary>
    public static bool Renew(SqlSession session, Guid hold) => session.Execute(
        $"UPDATE holds SET expires_at = {session.Dialect.Now} + {LifetimeMs} WHERE id = @id AND expires_at IS NOT NULL", ("@id", hold)) == 1;

    public static int Release(SqlSession session, Guid hold, bool isBackedUp)
    {
        if (isBackedUp && session.Scalar("SELECT taken_at FROM holds WHERE id = @id", ("@id", hold)) is { } takenAt)
        {
            ClusterVersion.Raise(session);

            // A time from a clock that was ahead would hide the age of all later backups.
            session.Execute(
                $"UPDATE recovery SET backup_at = @at WHERE coalesce(backup_at, 0) < @at OR backup_at > {session.Dialect.Now} + {MarginMs}", ("@at", takenAt));
        }
        return session.Execute($"DELETE FROM holds WHERE id = @id AND {IsPin}", ("@id", hold));
    }

    public static int[] Retire(SqlSession session, IReadOnlyList<long> numbers)
    {
        Lock(session);
        string now = session.Dialect.Now;
        session.Execute($"DELETE FROM holds WHERE {IsPin} AND expires_at < {now}");
        session.Execute($"UPDATE holds SET kind = {Retired}, expires_at = NULL WHERE kind = {Writing} AND expires_at < {now}");
        FollowClock(session);
        return session.ExecuteMany(
            $"UPDATE holds SET kind = {Retired} WHERE number = @number AND NOT EXISTS (SELECT 1 FROM holds WHERE number = @number AND {IsPin})",
            numbers, ["@number"], static (number, values) => values[0] = number);
    }

    // After the clock was set back, objects seem to be released before their holds. None of them is due for deletion yet.
    // Those that were released in the future would stay until the clock has caught up.
    public static void FollowClock(SqlSession session)
    {
        string now = session.Dialect.Now;
        if (session.Execute($"UPDATE holds SET began_at = {now} - {LifetimeMs} WHERE began_at > {now}") > 0)
        {
            session.Execute($"UPDATE objects SET changed_at = {now} WHERE state = 'pending_delete' AND deleted_at IS NULL AND changed_at > {now}");
        }
    }

    public static int Stop(SqlSession session, CheckpointMode mode, string reason)
    {
        session.Execute(
            "UPDATE recovery SET mode = @mode, wanted = 0, attempts = 0, due_since = NULL, failure = @reason",
            ("@mode", (int)mode), ("@reason", Storable(reason)));
        session.Execute($"DELETE FROM holds WHERE {IsPin}");
        return session.Execute($"UPDATE holds SET kind = {Retired}, expires_at = NULL");
    }

    public static int[] Forget(SqlSession session, IReadOnlyList<long> numbers) => session.ExecuteMany(
        $"DELETE FROM holds WHERE number = @number AND kind = {Retired}", numbers, ["@number"], static (number, values) => values[0] = number);

    public static bool ClearNote(SqlSession session) => session.Execute("UPDATE recovery SET note = NULL WHERE note IS NOT NULL") == 1;

    private static PendingChanges ReadChanges(SqlSession session)
    {
        const string Held = "FROM objects WHERE state = 'pending_delete' AND deleted_at IS NULL AND changed_at >= @from";
        long newest = session.Scalar($"SELECT max(began_at) FROM holds WHERE kind = {Usable}") - MarginMs ?? long.MaxValue;
        return new PendingChanges(
            MarkSql.Read(session), session.Scalar($"SELECT 1 {Held} LIMIT 1", ("@from", newest)) is not null,
            session.Scalar($"SELECT CAST(sum(bytes) AS bigint) {Held}", ("@from", HeldFrom(session))) ?? 0);
    }

    private static void Lock(SqlSession session) => session.Lock("SELECT 1 FROM recovery");

    private static string Storable(string reason) => ForeignText.Printable(string.Concat(reason.EnumerateRunes().Take(ReasonCharsMax)));

    private static DateTimeOffset? Time(SqlRow row, int column) => row.IsNull(column) ? null : DateTimeOffset.FromUnixTimeMilliseconds(row.Long(column));
}
