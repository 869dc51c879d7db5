using System.Runtime.CompilerServices;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using StreamHouse.Client.Async;
using StreamHouse.Client.EntityFrameworkCore.Tables;

namespace StreamHouse.Client.EntityFrameworkCore.Saving;

/// <summary>Writes a context's entities and its noted records, all or none.</summary>
internal static class OutboxSave
{
    private const string Savepoint = "streamhouse_outbox";

    public static async Task<int> RunAsync(DbContext db, CancellationToken ct)
    {
        // No lock of this save waits for the schema registry.
        await Notes.ReadAsync(db, ct).OffContext();
        Task<int> saving = db.Database.CurrentTransaction is { } own ? JoinAsync(db, own, ct)
            : (Transaction.Current ?? db.Database.GetEnlistedTransaction()) is { } ambient ? JoinAsync(db, ambient, ct)
            : CommitAsync(db, ct);
        int saved = await saving.OffContext();
        db.ChangeTracker.AcceptAllChanges();
        if (Notes.Clear(db))
        {
            OutboxLink.Of(db).OnSaved();
        }
        return saved;
    }

    // The commit is outside the retries. If only its response were lost, a retry would save and publish everything twice.
    private static async Task<int> CommitAsync(DbContext db, CancellationToken ct)
    {
        (IDbContextTransaction transaction, int saved) =
            await db.Database.CreateExecutionStrategy().ExecuteAsync(db, BeginAndWriteAsync, ct).OffContext();
        await using ConfiguredAsyncDisposable ending = transaction.OffContext();
        await transaction.CommitAsync(ct).OffContext();
        return saved;
    }

    private static async Task<(IDbContextTransaction, int)> BeginAndWriteAsync(DbContext db, CancellationToken ct)
    {
        IDbContextTransaction transaction = await db.Database.BeginTransactionAsync(ct).OffContext();
        try
        {
            return (transaction, await WriteAsync(db, ct).OffContext());
        }
        catch
        {
            await transaction.DisposeAsync().AsTask().EndOffContext();
            throw;
        }
    }

    // The caller may catch a failure and commit. That must leave no entity without its record, and no gap in a lane.
    private static async Task<int> JoinAsync(DbContext db, IDbContextTransaction transaction, CancellationToken ct)
    {
        bool hasSavepoint = transaction.SupportsSavepoints;
        await (hasSavepoint ? transaction.CreateSavepointAsync(Savepoint, ct) : Task.CompletedTask).OffContext();
        try
        {
            return await WriteAsync(db, ct).OffContext();
        }
        catch
        {
            Task undoing = hasSavepoint
                ? transaction.RollbackToSavepointAsync(Savepoint, CancellationToken.None) : transaction.RollbackAsync(CancellationToken.None);
            await undoing.EndOffContext();
            throw;
        }
    }

    private static async Task<int> JoinAsync(DbContext db, Transaction ambient, CancellationToken ct)
    {
        try
        {
            return await WriteAsync(db, ct).OffContext();
        }
        catch (Exception e)
        {
            ambient.Rollback(e);
            throw;
        }
    }

    private static async Task<int> WriteAsync(DbContext db, CancellationToken ct)
    {
        // The callers undo a failure, so EF's own savepoints would only cost round trips.
        bool hadSavepoints = db.Database.AutoSavepointsEnabled;
        db.Database.AutoSavepointsEnabled = false;
        try
        {
            int saved = await Notes.SaveEntitiesAsync(db, ct).OffContext();
            if (await Notes.ReadAsync(db, ct).OffContext() is { Length: > 0 } rows)
            {
                await NumberAsync(db, rows, ct).OffContext();
                await db.InsertAsync(rows, ct).OffContext();
            }
            return saved;
        }
        finally
        {
            db.Database.AutoSavepointsEnabled = hadSavepoints;
        }
    }

    // All saves lock their lanes in the same order, so they cannot deadlock there.
    private static async Task NumberAsync(DbContext db, OutboxRow[] rows, CancellationToken ct)
    {
        ILookup<int, OutboxRow> byLane = rows.ToLookup(row => row.Lane);
        List<int> lanes = [.. byLane.Select(lane => lane.Key).Order()];
        foreach (int lane in lanes)
        {
            long added = byLane[lane].Count();
            Guid lastId = byLane[lane].Last().Id;
            int raised = await db.Rows<OutboxLane>().Where(l => l.Lane == lane)
                .ExecuteUpdateAsync(set => set.SetProperty(l => l.LastNumber, l => l.LastNumber + added).SetProperty(l => l.LastId, lastId), ct)
                .OffContext();
            if (raised == 0)
            {
                throw OutboxLane.SeedsMissing();
            }
        }
        foreach (OutboxLane counter in await db.Rows<OutboxLane>().Where(l => lanes.Contains(l.Lane)).ToListAsync(ct).OffContext())
        {
            long number = counter.LastNumber;
            foreach (OutboxRow row in byLane[counter.Lane].Reverse())
            {
                row.Number = number--;
            }
        }
    }
}
