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

    /// <summary>
    /// The user's code may have caught a failed statement. PostgreSQL then takes the commit for a rollback, and reports no error. But it refuses
    /// a savepoint, and Npgsql sends that together with the commit.
    /// </summary>
    public static void FailIfAborted(DbContext db)
    {
        if (db.Database.ProviderName != TableAccess.Postgres)
        {
            return;
        }
        if (db.Database.CurrentTransaction?.GetDbTransaction() is { SupportsSavepoints: true } transaction)
        {
            transaction.Save("streamhouse");
        }
        else
        {
            // A profiler's wrapper may lack savepoints.
            db.Database.ExecuteSqlRaw("SELECT 1");
        }
    }

    public bool IsOpen(DbContext db) => _last is not null && _last == db.Database.CurrentTransaction;
}
