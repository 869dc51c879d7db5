using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using StreamHouse.Client.EntityFrameworkCore.Tables;

namespace StreamHouse.Client.EntityFrameworkCore.Saving;

/// <summary>The transactions that a save or the inbox keeps open around the user's code. A context's execution strategies derive from it.</summary>
internal abstract class OwnTransactions
{
    private IDbContextTransaction? _last;

    public static IDbContextTransaction Add(DbContext db, IDbContextTransaction transaction)
    {
        (db.GetService<IExecutionStrategyFactory>() as OwnTransactions)?._last = transaction;
        return transaction;
    }

    /// <summary>The user's code may have caught a failed statement. PostgreSQL then takes the commit for a rollback, and reports no error.</summary>
    public static Task ThrowIfAbortedAsync(DbContext db, Io io) =>
        db.Database.ProviderName == TableAccess.Postgres ? io.ExecuteAsync(db, "SELECT 1") : Task.CompletedTask;

    public bool IsOpen(DbContext db) => _last is not null && _last == db.Database.CurrentTransaction;
}
