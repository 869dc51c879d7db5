using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;
using StreamHouse.Client.Async;
using StreamHouse.Client.EntityFrameworkCore.Saving;
using StreamHouse.Client.EntityFrameworkCore.Tables;

namespace StreamHouse.Client.EntityFrameworkCore.Receiving;

/// <summary>Marks records of one group as handled. The primary key decides between two workers that have a record at the same time.</summary>
internal sealed class InboxClaims(DbContext db, string group, string[] ids)
{
    private readonly string[] _shortIds = Array.ConvertAll(ids, id => RecordIds.Shorten(group, id));

    public static Task EndTransactionAsync(DbContext db) => db.Database.CurrentTransaction?.DisposeAsync().AsTask() ?? Task.CompletedTask;

    /// <summary>Returns the indexes of the records that are new. If there is any, the handler's transaction is open, and has their rows.</summary>
    public async Task<List<int>> TakeAsync(long expiresMs, CancellationToken ct)
    {
        if (await TryTakeAllAsync(expiresMs, ct).OffContext())
        {
            return [.. Enumerable.Range(0, ids.Length)];
        }
        for (List<int> fresh = await FindNewAsync(ct).OffContext(); fresh.Count > 0;)
        {
            await BeginAsync(ct).OffContext();
            try
            {
                await db.WithoutSavepointsAsync(() => db.InsertAsync(fresh.Select(index => RowOf(index, expiresMs)), ct)).OffContext();
                return fresh;
            }
            catch (DbUpdateException)
            {
                await EndTransactionAsync(db).EndOffContext();
                int tried = fresh.Count;
                fresh = await FindNewAsync(ct).OffContext();
                if (fresh.Count == tried)
                {
                    throw;
                }
            }
        }
        return [];
    }

    private async Task BeginAsync(CancellationToken ct) => OwnTransactions.Add(db, await db.Database.BeginTransactionAsync(ct).OffContext());

    // Nearly all records are new, and PostgreSQL takes those in one round trip.
    private async Task<bool> TryTakeAllAsync(long expiresMs, CancellationToken ct)
    {
        if (PostgresClaim.Find(db) is not { } claim || !Array.TrueForAll(ids, CanStoreWhole))
        {
            return false;
        }
        await BeginAsync(ct).OffContext();
        if (await db.Database.ExecuteSqlRawAsync(claim, [group, ids, _shortIds, expiresMs], ct).OffContext() == ids.Length)
        {
            return true;
        }
        await EndTransactionAsync(db).OffContext();
        return false;
    }

    // The database may ignore case, so the rows are compared here again.
    private async Task<List<int>> FindNewAsync(CancellationToken ct)
    {
        (string name, string[] wanted) = (group, [.. ids, .. _shortIds]);
        var found = await db.Rows<InboxRow>().Where(row => (row.Group == name || row.Group == "") && wanted.Contains(row.RecordId))
            .Select(row => new { row.Group, row.RecordId }).ToListAsync(ct).OffContext();
        HashSet<string> known = [.. found.Where(row => row.Group == group || row.Group == "").Select(row => row.RecordId)];
        return [.. Enumerable.Range(0, ids.Length).Where(index => !known.Contains(_shortIds[index]) && known.Add(ids[index]))];
    }

    private InboxRow RowOf(int index, long expiresMs) => CanStoreWhole(ids[index])
        ? new InboxRow { Group = group, RecordId = ids[index], ExpiresMs = expiresMs }
        : new InboxRow { RecordId = _shortIds[index], ExpiresMs = expiresMs };

    // Only PostgreSQL and SQLite compare text exactly, and have room for all keys. The application's conventions may have shortened the columns.
    private bool CanStoreWhole(string id)
    {
        IEntityType table = db.Require<InboxRow>();
        return db.Database.ProviderName is TableAccess.Postgres or "Microsoft.EntityFrameworkCore.Sqlite"
            && !(group.Length > table.GetProperty(nameof(InboxRow.Group)).GetMaxLength())
            && !(id.Length > table.GetProperty(nameof(InboxRow.RecordId)).GetMaxLength());
    }
}
