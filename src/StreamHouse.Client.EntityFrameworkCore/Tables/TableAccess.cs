using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.EntityFrameworkCore.Update;
using StreamHouse.Client.Async;

namespace StreamHouse.Client.EntityFrameworkCore.Tables;

/// <summary>Reaches our tables through the user's context, without touching its change tracker.</summary>
internal static class TableAccess
{
    public static IEntityType Require<T>(this DbContext db) => db.Model.FindEntityType(typeof(T)) ?? throw new InvalidOperationException(
        $"{db.GetType().Name} lacks the tables of StreamHouse. Call modelBuilder.AddStreamHouseTables() in OnModelCreating, and add a migration.");

    public static IQueryable<T> Rows<T>(this DbContext db)
        where T : class => db.Set<T>().AsNoTracking().IgnoreQueryFilters();

    /// <summary>
    /// Inserts rows in the context's transaction. A second <c>SaveChanges</c> would write the user's entities again, because their changes stay
    /// pending until the commit.
    /// </summary>
    public static Task<int> InsertAsync<T>(this DbContext db, IEnumerable<T> rows, CancellationToken ct)
        where T : class
    {
        IEntityType table = db.Require<T>();
        IProperty[] columns = [.. table.GetProperties().Where(column => !column.IsShadowProperty())];
        IUpdateAdapter changes = db.GetService<IUpdateAdapterFactory>().CreateStandalone();
        foreach (T row in rows)
        {
            Dictionary<string, object?> values = columns.ToDictionary(column => column.Name, column => column.GetGetter().GetClrValue(row));
            changes.CreateEntry(values, table).EntityState = EntityState.Added;
        }
        return db.GetService<IDatabase>().SaveChangesAsync(changes.GetEntriesToSave(), ct);
    }

    /// <summary>Saves the round trips of EF's own savepoints. The caller must undo a failure.</summary>
    public static async Task<int> WithoutSavepointsAsync(this DbContext db, Func<Task<int>> write)
    {
        bool hadSavepoints = db.Database.AutoSavepointsEnabled;
        db.Database.AutoSavepointsEnabled = false;
        try
        {
            return await write().OffContext();
        }
        finally
        {
            db.Database.AutoSavepointsEnabled = hadSavepoints;
        }
    }

    /// <summary>Suspends a retrying execution strategy, which would refuse transactions and buffer all results. The caller retries instead.</summary>
    public static Task WithoutRetriesAsync(this DbContext db, Func<Task> work) => new SingleAttempt(db).ExecuteAsync(work);

    private sealed class SingleAttempt(DbContext db) : ExecutionStrategy(db, maxRetryCount: 0, TimeSpan.Zero)
    {
        protected override bool ShouldRetryOn(Exception exception) => false;
    }
}
