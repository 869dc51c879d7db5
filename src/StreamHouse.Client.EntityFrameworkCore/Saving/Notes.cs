using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using StreamHouse.Client.EntityFrameworkCore.Tables;

namespace StreamHouse.Client.EntityFrameworkCore.Saving;

/// <summary>
/// The records that a context has yet to save. Each is an unchanged entity in its change tracker. So EF never writes them, and drops them with the
/// other entities when the tracker is cleared or the context returns to its pool.
/// </summary>
internal static class Notes
{
    // A running save has its own list, because an override may clear the tracker after it has written the entities.
    private static readonly ConditionalWeakTable<DbContext, List<Task<OutboxRow>>> Saving = [];
    private static long _count;

    public static void Add(DbContext db, Task<OutboxRow> row)
    {
        db.Require<OutboxRow>();
        db.Attach(new OutboxRow { Lane = -1, Number = Interlocked.Increment(ref _count), Noted = row });
        if (Saving.TryGetValue(db, out List<Task<OutboxRow>>? rows))
        {
            rows.Add(row);
        }
        db.SavingChanges -= RefusePlainSave;
        db.SavingChanges += RefusePlainSave;

        // An interceptor notes its records after the first event.
        db.SavedChanges -= RefusePlainSave;
        db.SavedChanges += RefusePlainSave;
    }

    /// <summary>Permits plain saves until <see cref="EndSave"/>. Returns the rows in the order of their notes. Later ones join that list.</summary>
    public static List<Task<OutboxRow>> BeginSave(DbContext db)
    {
        List<Task<OutboxRow>> rows = Of(db).ConvertAll(note => note.Noted!);
        Saving.Add(db, rows);
        return rows;
    }

    public static bool IsSaving(DbContext db) => Saving.TryGetValue(db, out _);

    public static void EndSave(DbContext db) => Saving.Remove(db);

    /// <summary>Adds a note that fails each save, until the tracker is cleared.</summary>
    public static void Spoil(DbContext db)
    {
        Task<OutboxRow> refusal = Task.FromException<OutboxRow>(new InvalidOperationException(
            "A save has failed after the context accepted its changes. Use a new context or call ChangeTracker.Clear, and repeat the work."));

        // Most contexts end without another save. That must not raise UnobservedTaskException.
        _ = refusal.Exception;
        Add(db, refusal);
    }

    public static void Clear(DbContext db) => Of(db).ForEach(note => db.Entry(note).State = EntityState.Detached);

    private static List<OutboxRow> Of(DbContext db) =>
        [.. db.ChangeTracker.Entries<OutboxRow>().Select(entry => entry.Entity).Where(row => row.Noted is not null).OrderBy(note => note.Number)];

    private static void RefusePlainSave(object? sender, EventArgs e)
    {
        if (sender is DbContext db && !IsSaving(db) && Of(db).Count > 0)
        {
            throw new InvalidOperationException("The context has records to publish. Call SaveAndPublishAsync instead of SaveChanges.");
        }
    }
}
