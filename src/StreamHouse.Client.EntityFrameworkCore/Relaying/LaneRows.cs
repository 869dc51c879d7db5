using Microsoft.EntityFrameworkCore;
using StreamHouse.Client.Async;
using StreamHouse.Client.EntityFrameworkCore.Tables;

namespace StreamHouse.Client.EntityFrameworkCore.Relaying;

/// <summary>The rows of a lane do not continue the published ones.</summary>
internal sealed class DivergedException(int lane, long number) : Exception(
    $"Row {number} of lane {lane} is missing, or is not the published one. The database or StreamHouse was restored, rows were deleted, or two "
    + "databases share the outbox's name. To continue with the rows that exist, run: UPDATE streamhouse_outbox_lease SET resume = true");

/// <summary>Reads, checks and deletes the rows of one lane. Each statement covers one range of the primary key.</summary>
internal sealed class LaneRows(DbContext db, int lane)
{
    private long _cleanedAt;

    // The database sends all rows of a query, also those that do not fit. So a read asks for little more than has fitted before.
    private int _fitting = 256;

    private IQueryable<OutboxRow> Rows => db.Rows<OutboxRow>().Where(row => row.Lane == lane);

    /// <summary>Returns the rows after the published one: at least one, and at most one beyond <paramref name="bytesMax"/>.</summary>
    /// <exception cref="DivergedException">A row is missing, or the published one has another id.</exception>
    public async Task<List<OutboxRow>> ReadAsync(Mark published, long rowsMax, long bytesMax, CancellationToken ct)
    {
        long first = Math.Max(1, published.Number);
        long last = published.Number + Math.Min(rowsMax, 2 * _fitting);
        IQueryable<OutboxRow> range = Rows.Where(row => row.Number >= first && row.Number <= last).OrderBy(row => row.Number);
        List<OutboxRow> rows = [];
        (long expected, long bytes) = (first, 0);
        await foreach (OutboxRow row in range.AsAsyncEnumerable().WithCancellation(ct).OffContext())
        {
            if (row.Number != expected || (row.Number == published.Number && row.Id != published.Id))
            {
                break;
            }
            expected++;
            if (row.Number > published.Number)
            {
                rows.Add(row);
                bytes += row.Bytes;
            }
            if (bytes >= bytesMax)
            {
                break;
            }
        }
        _fitting = bytes >= bytesMax ? rows.Count : Math.Max(_fitting, rows.Count);
        return rows.Count > 0 ? rows : throw new DivergedException(lane, expected);
    }

    /// <summary>Deletes the rows before the published one, and empties that one. Both check its id, in case of a restore.</summary>
    public async Task CleanAsync(Mark published, CancellationToken ct)
    {
        if (published.Number == _cleanedAt)
        {
            return;
        }
        IQueryable<OutboxRow> kept = At(published);
        await Rows.Where(row => row.Number >= _cleanedAt && row.Number < published.Number && kept.Any()).ExecuteDeleteAsync(ct).OffContext();
        await kept.ExecuteUpdateAsync(
            set => set
                .SetProperty(row => row.Topic, (string?)null)
                .SetProperty(row => row.Key, (byte[]?)null)
                .SetProperty(row => row.Value, (byte[]?)null)
                .SetProperty(row => row.Headers, (byte[]?)null),
            ct).OffContext();
        _cleanedAt = published.Number;
    }

    /// <summary>If the lane has diverged, returns its new position: an empty row before the first one that may be unpublished.</summary>
    public async Task<OutboxRow?> BridgeAsync(Mark published, OutboxLane counter, CancellationToken ct)
    {
        long proven = await At(published).AnyAsync(ct).OffContext() ? published.Number : 0;
        long? next = await Rows.Where(row => row.Number > proven && row.Number <= counter.LastNumber).MinAsync(row => (long?)row.Number, ct)
            .OffContext();
        OutboxRow bridge = new() { Lane = lane, Number = (next - 1) ?? counter.LastNumber };
        if (bridge.Number == proven && proven == published.Number)
        {
            return null;
        }
        if (bridge.Number > 0)
        {
            bridge.Id = next is null ? counter.LastId : Guid.NewGuid();
            await db.InsertAsync([bridge], ct).OffContext();
        }
        return bridge;
    }

    private IQueryable<OutboxRow> At(Mark mark) => Rows.Where(row => row.Number == mark.Number && row.Id == mark.Id);
}
