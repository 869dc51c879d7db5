using System.Data;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using StreamHouse.Client.Async;
using StreamHouse.Client.EntityFrameworkCore.Tables;

namespace StreamHouse.Client.EntityFrameworkCore.Relaying;

/// <summary>The database does not continue the published records.</summary>
internal sealed class DivergedException(DbContext db) : Exception(
    "The database does not continue the published records. It or StreamHouse was restored or created anew, or two databases share the outbox's "
    + $"name. To continue with the rows that exist, run: {db.WriteResume()}");

/// <summary>Reads and deletes the records of an outbox. It never assumes that lower numbers have committed.</summary>
internal sealed class WaitingRecords(DbContext db, RelayLease lease)
{
    // Each row takes two parameters, and SQL Server allows 2,100.
    private const int StatementRowsMax = 1000;

    // The database sends all rows of a query, also those that do not fit. So a read asks for little more than has fitted before.
    private int _fitting = 256;
    private bool? _hasCarried;

    private IQueryable<OutboxRecord> Rows => db.Rows<OutboxRecord>();

    /// <summary>
    /// Returns the oldest records that are not of some topics: at most one beyond the bytes. Without a snapshot, a scan could pass a record and
    /// find its successor. That cannot happen up to <paramref name="lastNumber"/>, which was read before.
    /// </summary>
    public Task<List<OutboxRecord>> ReadAsync(long lastNumber, int[] exceptTopics, RoundSize size, CancellationToken ct)
    {
        IQueryable<OutboxRecord> rows = Rows.Where(row => row.Number <= lastNumber);
        return ReadAsync(exceptTopics.Length == 0 ? rows : rows.Where(row => !exceptTopics.Contains(row.TopicHash)), size.Rows, size.Bytes, ct);
    }

    /// <summary>Returns the oldest record of a topic, if it has any.</summary>
    public Task<List<OutboxRecord>> ReadFirstAsync(long lastNumber, int topic, CancellationToken ct) =>
        ReadAsync(Rows.Where(row => row.Number <= lastNumber && row.TopicHash == topic), rowsMax: 1, int.MaxValue, ct);

    public Task<long> CountAsync(CancellationToken ct) => Rows.LongCountAsync(ct);

    /// <summary>Deletes the records of a published round, and moves the database to it, both or neither.</summary>
    public async Task DeleteAsync(Position round, List<OutboxRecord> rows, CancellationToken ct)
    {
        // At a higher level, MySQL would lock the gaps into which saves insert.
        IDbContextTransaction transaction = await db.Database.BeginTransactionAsync(IsolationLevel.ReadCommitted, ct).OffContext();
        await using ConfiguredAsyncDisposable ending = transaction.OffContext();
        await lease.AdvanceAsync(round.Previous, round.Round, ct).OffContext();
        foreach (OutboxRecord[] part in rows.Chunk(StatementRowsMax))
        {
            // After a restore, the numbers may belong to other records.
            long[] numbers = Array.ConvertAll(part, row => row.Number);
            Guid[] ids = Array.ConvertAll(part, row => row.Id);
            await Rows.Where(row => numbers.Contains(row.Number) && ids.Contains(row.Id)).ExecuteDeleteAsync(ct).OffContext();
        }
        await transaction.CommitAsync(ct).OffContext();
    }

    /// <summary>Deletes the records that an earlier relay has published. Returns false if the database has others under their numbers.</summary>
    public async Task<bool> TryFinishAsync(Position round, CancellationToken ct)
    {
        List<OutboxRecord> found = [];
        foreach (long[] numbers in round.Numbers.Chunk(StatementRowsMax))
        {
            found.AddRange(
                await Rows.Where(row => numbers.Contains(row.Number)).Select(row => new OutboxRecord { Number = row.Number, Id = row.Id })
                    .ToListAsync(ct).OffContext());
        }
        bool isSame = Position.HashOf(found) == round.Hash;
        await (isSame ? DeleteAsync(round, found, ct) : Task.CompletedTask).OffContext();
        return isSame;
    }

    private async Task<List<OutboxRecord>> ReadAsync(IQueryable<OutboxRecord> wanted, int rowsMax, int bytesMax, CancellationToken ct)
    {
        _hasCarried = _hasCarried != false && await Rows.AnyAsync(row => row.IsCarried, ct).OffContext();
        IQueryable<OutboxRecord> ordered =
            _hasCarried.Value ? wanted.OrderByDescending(row => row.IsCarried).ThenBy(row => row.Number) : wanted.OrderBy(row => row.Number);
        List<OutboxRecord> rows = [];
        long bytes = 0;
        await foreach (OutboxRecord row in ordered.Take(Math.Min(rowsMax, 4 * _fitting)).AsAsyncEnumerable().WithCancellation(ct).OffContext())
        {
            rows.Add(row);
            bytes += row.Bytes;
            if (bytes >= bytesMax)
            {
                break;
            }
        }
        _fitting = bytes >= bytesMax ? rows.Count : Math.Max(_fitting, rows.Count);
        return rows;
    }
}
