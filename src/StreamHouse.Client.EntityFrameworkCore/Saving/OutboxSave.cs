using System.Runtime.CompilerServices;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using StreamHouse.Client.Async;
using StreamHouse.Client.EntityFrameworkCore.Tables;

namespace StreamHouse.Client.EntityFrameworkCore.Saving;

/// <summary>Writes a context's entities and its noted records, all or none.</summary>
internal sealed class OutboxSave(DbContext db, List<Task<OutboxRow>> noted)
{
    private const string Savepoint = "streamhouse_outbox";

    private readonly EntitySave _entities = new(db);

    public static async Task<int> RunAsync(DbContext db, CancellationToken ct)
    {
        if (Notes.IsSaving(db))
        {
            // The outer save writes the records. The other overload could be the caller, and would then call itself without end.
            return await db.SaveChangesAsync(acceptAllChangesOnSuccess: true, ct).OffContext();
        }
        try
        {
            return await new OutboxSave(db, Notes.BeginSave(db)).SaveAsync(ct).OffContext();
        }
        finally
        {
            Notes.EndSave(db);
        }
    }

    private async Task<int> SaveAsync(CancellationToken ct)
    {
        // No lock of this save waits for the schema registry.
        await Task.WhenAll(noted).WaitAsync(ct).OffContext();
        Task<int> saving = db.Database.CurrentTransaction is { } own ? JoinAsync(own, ct)
            : (Transaction.Current ?? db.Database.GetEnlistedTransaction()) is { } ambient ? JoinAsync(ambient, ct)
            : CommitAsync(ct);
        int saved;
        try
        {
            saved = await saving.OffContext();
        }
        catch when (_entities.HasAccepted)
        {
            // Another save would publish the records without their entities.
            Notes.Spoil(db);
            throw;
        }
        _entities.Complete();
        if (noted.Count > 0)
        {
            Notes.Clear(db);
            OutboxLink.Of(db).OnSaved();
        }
        return saved;
    }

    // The commit is outside the retries. If only its response were lost, a retry would save and publish everything twice.
    private async Task<int> CommitAsync(CancellationToken ct)
    {
        Task<(IDbContextTransaction, int)> last = await db.Database.CreateExecutionStrategy().ExecuteAsync(AttemptAsync, ct).OffContext();
        (IDbContextTransaction transaction, int saved) = await last.OffContext();
        await using ConfiguredAsyncDisposable ending = transaction.OffContext();
        await transaction.CommitAsync(ct).OffContext();
        return saved;
    }

    // It throws only a failure that the strategy may retry. Any other stays in the returned task.
    private async Task<Task<(IDbContextTransaction, int)>> AttemptAsync(CancellationToken ct)
    {
        Task<(IDbContextTransaction, int)> attempt = BeginAndWriteAsync(ct);
        await attempt.EndOffContext();
        await (_entities.IsRepeatable ? attempt : Task.CompletedTask).OffContext();
        return attempt;
    }

    private async Task<(IDbContextTransaction, int)> BeginAndWriteAsync(CancellationToken ct)
    {
        IDbContextTransaction transaction = await db.Database.BeginTransactionAsync(ct).OffContext();
        try
        {
            return (transaction, await WriteAsync(ct).OffContext());
        }
        catch
        {
            await transaction.DisposeAsync().AsTask().EndOffContext();
            throw;
        }
    }

    // The caller may catch a failure and commit. That must leave no entity without its record, and no gap in a lane.
    private async Task<int> JoinAsync(IDbContextTransaction transaction, CancellationToken ct)
    {
        bool hasSavepoint = transaction.SupportsSavepoints;
        await (hasSavepoint ? transaction.CreateSavepointAsync(Savepoint, ct) : Task.CompletedTask).OffContext();
        try
        {
            return await WriteAsync(ct).OffContext();
        }
        catch
        {
            Task undoing = hasSavepoint
                ? transaction.RollbackToSavepointAsync(Savepoint, CancellationToken.None) : transaction.RollbackAsync(CancellationToken.None);
            await undoing.EndOffContext();
            throw;
        }
    }

    private async Task<int> JoinAsync(Transaction ambient, CancellationToken ct)
    {
        try
        {
            return await WriteAsync(ct).OffContext();
        }
        catch (Exception e)
        {
            ambient.Rollback(e);
            throw;
        }
    }

    private async Task<int> WriteAsync(CancellationToken ct)
    {
        int saved = await _entities.WriteAsync(ct).OffContext();
        if (await Task.WhenAll(noted).WaitAsync(ct).OffContext() is { Length: > 0 } rows)
        {
            await NumberAsync(rows, ct).OffContext();
            await db.WithoutSavepointsAsync(() => db.InsertAsync(rows, ct)).OffContext();
        }
        return saved;
    }

    // All saves lock their lanes in the same order, so they cannot deadlock there.
    private async Task NumberAsync(OutboxRow[] rows, CancellationToken ct)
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
