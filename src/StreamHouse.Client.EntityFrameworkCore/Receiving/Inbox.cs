using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using StreamHouse.Client.Async;
using StreamHouse.Client.Diagnostics;
using StreamHouse.Client.EntityFrameworkCore.Saving;
using StreamHouse.Client.EntityFrameworkCore.Tables;

namespace StreamHouse.Client.EntityFrameworkCore.Receiving;

/// <summary>Runs a handler in one transaction with the row that marks its record as handled. Thread-safe.</summary>
internal sealed class Inbox<TContext>(TimeSpan retention) : IRecordInbox
    where TContext : DbContext
{
    private const int SweptRowsMax = 1000, SweepIntervalMs = 60_000;

    private long _sweepAt;

    public async Task HandleOnceAsync(IServiceProvider scope, InboxDelivery delivery, Func<Task> handle, CancellationToken ct)
    {
        bool isCalled = false;
        try
        {
            // A retry needs a new context and a new handler, which the next attempt brings.
            TContext db = scope.GetRequiredService<TContext>();
            await db.WithoutRetriesAsync(() => RunAsync(db, delivery, Call, ct)).OffContext();
        }
        catch (Exception e) when (!isCalled)
        {
            throw new InboxUnavailableException(e);
        }

        Task Call()
        {
            isCalled = true;
            return handle();
        }
    }

    // Begins the handler's transaction, unless the record is handled. The primary key decides between two workers that have it at the same time.
    private static async Task<bool> TryClaimAsync(DbContext db, InboxRow row, CancellationToken ct)
    {
        IQueryable<InboxRow> same = db.Rows<InboxRow>().Where(other => other.Group == row.Group && other.RecordId == row.RecordId);
        if (await same.AnyAsync(ct).OffContext())
        {
            return false;
        }
        await db.Database.BeginTransactionAsync(ct).OffContext();
        try
        {
            await db.InsertAsync([row], ct).OffContext();
            return true;
        }
        catch (DbUpdateException)
        {
            await EndTransactionAsync(db).EndOffContext();
            if (await same.AnyAsync(ct).OffContext())
            {
                return false;
            }
            throw;
        }
    }

    private static Task EndTransactionAsync(DbContext db) => db.Database.CurrentTransaction?.DisposeAsync().AsTask() ?? Task.CompletedTask;

    private async Task RunAsync(DbContext db, InboxDelivery delivery, Func<Task> handle, CancellationToken ct)
    {
        db.Require<InboxRow>();
        long nowMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        await SweepAsync(db, nowMs, ct).OffContext();
        InboxRow row = new() { Group = delivery.Group, RecordId = RecordIds.Of(delivery), ExpiresMs = nowMs + (long)retention.TotalMilliseconds };
        try
        {
            if (!await TryClaimAsync(db, row, ct).OffContext())
            {
                ClientMetrics.Handled(delivery.Partition, delivery.Group, "duplicate", 1);
                return;
            }
            await handle().OffContext();
            await OutboxSave.RunAsync(db, ct).OffContext();
            await db.Database.CommitTransactionAsync(ct).OffContext();
        }
        finally
        {
            await EndTransactionAsync(db).EndOffContext();
        }
    }

    // Deletes a portion of the expired rows. If more remain, the next record deletes the next portion.
    private async Task SweepAsync(DbContext db, long nowMs, CancellationToken ct)
    {
        long due = Volatile.Read(ref _sweepAt);
        if (Environment.TickCount64 < due || Interlocked.CompareExchange(ref _sweepAt, Environment.TickCount64 + SweepIntervalMs, due) != due)
        {
            return;
        }
        IQueryable<InboxRow> oldest = db.Rows<InboxRow>().Where(row => row.ExpiresMs <= nowMs).OrderBy(row => row.ExpiresMs).Take(SweptRowsMax);
        if (await oldest.MaxAsync(row => (long?)row.ExpiresMs, ct).OffContext() is { } through
            && await db.Rows<InboxRow>().Where(row => row.ExpiresMs <= through).ExecuteDeleteAsync(ct).OffContext() >= SweptRowsMax)
        {
            Volatile.Write(ref _sweepAt, 0);
        }
    }
}
