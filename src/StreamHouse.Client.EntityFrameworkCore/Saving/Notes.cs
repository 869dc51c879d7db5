using Microsoft.EntityFrameworkCore;
using StreamHouse.Client.Async;
using StreamHouse.Client.EntityFrameworkCore.Tables;

namespace StreamHouse.Client.EntityFrameworkCore.Saving;

/// <summary>
/// The records that a context has yet to save. Each is an unchanged entity in its change tracker. So EF never writes them, and drops them with the
/// other entities when the tracker is cleared or the context returns to its pool.
/// </summary>
internal static class Notes
{
    private static readonly AsyncLocal<DbContext?> Saving = new();
    private static long _count;

    public static void Add(DbContext db, Task<OutboxRow> row)
    {
        db.Require<OutboxRow>();
        db.Attach(new OutboxRow { Lane = -1, Number = Interlocked.Increment(ref _count), Noted = row });
        db.SavingChanges -= RefusePlainSave;
        db.SavingChanges += RefusePlainSave;

        // An interceptor notes its records after the first event.
        db.SavedChanges -= RefusePlainSave;
        db.SavedChanges += RefusePlainSave;
    }

    /// <summary>Returns the rows in the order of their notes, once all are serialized.</summary>
    public static Task<OutboxRow[]> ReadAsync(DbContext db, CancellationToken ct) => Task.WhenAll(Of(db).Select(note => note.Noted!)).WaitAsync(ct);

    /// <summary>Saves the context's entities despite its notes. Their changes stay pending, so that a retry writes them again.</summary>
    public static async Task<int> SaveEntitiesAsync(DbContext db, CancellationToken ct)
    {
        Saving.Value = db;
        return await db.SaveChangesAsync(acceptAllChangesOnSuccess: false, ct).OffContext();
    }

    /// <summary>Drops the notes, and returns whether there were any.</summary>
    public static bool Clear(DbContext db)
    {
        List<OutboxRow> notes = Of(db);
        notes.ForEach(note => db.Entry(note).State = EntityState.Detached);
        return notes.Count > 0;
    }

    private static List<OutboxRow> Of(DbContext db) =>
        [.. db.ChangeTracker.Entries<OutboxRow>().Select(entry => entry.Entity).Where(row => row.Noted is not null).OrderBy(note => note.Number)];

    private static void RefusePlainSave(object? sender, EventArgs e)
    {
        if (sender is DbContext db && Saving.Value != db && Of(db).Count > 0)
        {
            throw new InvalidOperationException("The context has records to publish. Call SaveAndPublishAsync instead of SaveChanges.");
        }
    }
}
