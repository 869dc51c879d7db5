using Microsoft.EntityFrameworkCore;
using StreamHouse.Client.Async;
using StreamHouse.Client.EntityFrameworkCore.Saving;
using StreamHouse.Client.EntityFrameworkCore.Tables;

namespace StreamHouse.Client.EntityFrameworkCore.Relaying;

/// <summary>Moves rows from the database to StreamHouse in rounds, until anything fails.</summary>
internal sealed class RelaySession(DbContext db, RelayLease lease, RowPublisher publisher, RoundSize size, RelayStatus status, TimeProvider clock)
{
    private static readonly TimeSpan FirstPause = RelayPlan.PollInterval / 64, RefusalPause = TimeSpan.FromSeconds(5);

    private readonly LaneRows[] _lanes = [.. Enumerable.Range(0, OutboxLane.Count).Select(lane => new LaneRows(db, lane))];
    private readonly Dictionary<int, long> _refusedAt = [];
    private long _cleanedAt = clock.GetTimestamp();
    private long _counted;

    public async Task RunAsync(OutboxLink link, CancellationToken ct)
    {
        await publisher.StartAsync(status, ct).OffContext();
        await (lease.Resumes ? ResumeAsync(ct) : Task.CompletedTask).OffContext();
        for (TimeSpan pause = FirstPause; ;)
        {
            Task saved = link.NextSave;
            if (await RoundAsync(ct).OffContext())
            {
                pause = FirstPause;
                continue;
            }

            // The pauses begin short, because a save in a user's transaction commits a little later, and other instances send no signal.
            await saved.WaitAsync(pause, clock, ct).EndOffContext();
            if (pause == RelayPlan.PollInterval && await lease.TryKeepIdleAsync(_counted, ct).OffContext())
            {
                await saved.WaitAsync(pause, clock, ct).EndOffContext();
            }
            pause = saved.IsCompleted ? FirstPause : TimeSpan.FromTicks(Math.Min(2 * pause.Ticks, RelayPlan.PollInterval.Ticks));
        }
    }

    // Returns whether it has published anything.
    private async Task<bool> RoundAsync(CancellationToken ct)
    {
        await lease.KeepAsync(ct).OffContext();
        Position before = publisher.Position;
        List<OutboxLane> counters = await ReadCountersAsync(ct).OffContext();
        _counted = counters.Sum(lane => lane.LastNumber);
        List<OutboxLane> behind = counters.FindAll(lane => before[lane.Lane] != new Mark(lane.LastNumber, lane.LastId));
        if (behind.Find(lane => PendingIn(lane) <= 0) is { } restored)
        {
            throw new DivergedException(restored.Lane, before[restored.Lane].Number);
        }
        status.Pending = behind.Sum(PendingIn);
        List<OutboxRow> rows = await ReadAsync([.. behind.Where(lane => !_refusedAt.ContainsKey(lane.Lane))], ct).OffContext();
        await size.MeasureAsync(() => PublishAsync(rows, ct)).OffContext();
        await RetryRefusedAsync(ct).OffContext();
        await CleanAsync(ct).OffContext();
        status.OnRound(_refusedAt.Keys);
        return publisher.Position != before;
    }

    private long PendingIn(OutboxLane lane) => lane.LastNumber - publisher.Position[lane.Lane].Number;

    private async Task<List<OutboxLane>> ReadCountersAsync(CancellationToken ct) =>
        await db.Rows<OutboxLane>().ToListAsync(ct).OffContext() is { Count: OutboxLane.Count } all ? all : throw OutboxLane.SeedsMissing();

    private async Task<List<OutboxRow>> ReadAsync(OutboxLane[] lanes, CancellationToken ct)
    {
        // Large records can fill a round early. With a fixed order, the last lanes would starve.
        Random.Shared.Shuffle(lanes);
        List<OutboxRow> rows = [];
        long bytes = 0;
        foreach (OutboxLane lane in lanes.TakeWhile(_ => bytes < size.Bytes))
        {
            await lease.KeepAsync(ct).OffContext();
            long rowsMax = Math.Min(PendingIn(lane), size.Rows / lanes.Length);
            List<OutboxRow> read =
                await _lanes[lane.Lane].ReadAsync(publisher.Position[lane.Lane], rowsMax, size.Bytes / lanes.Length, ct).OffContext();
            rows.AddRange(read);
            bytes += read.Sum(row => row.Bytes);
        }
        return rows;
    }

    // The server refuses whole batches, so halving finds the record at fault. The rest of its lane stays behind it.
    private async Task PublishAsync(List<OutboxRow> rows, CancellationToken ct)
    {
        rows.RemoveAll(row => _refusedAt.ContainsKey(row.Lane));
        if (rows.Count == 0)
        {
            return;
        }
        await lease.KeepAsync(ct).OffContext();
        if (await publisher.TryPublishAsync(rows, ct).OffContext() is not { } refusal)
        {
            status.OnPublished(rows);
        }
        else if (rows is [var refused])
        {
            _refusedAt[refused.Lane] = clock.GetTimestamp();
            status.OnRefused(refused, refusal);
        }
        else
        {
            await PublishAsync(rows[..(rows.Count / 2)], ct).OffContext();
            await PublishAsync(rows[(rows.Count / 2)..], ct).OffContext();
        }
    }

    private async Task RetryRefusedAsync(CancellationToken ct)
    {
        foreach (int lane in _refusedAt.Keys.Where(lane => clock.GetElapsedTime(_refusedAt[lane]) >= RefusalPause).ToList())
        {
            _refusedAt.Remove(lane);
            await PublishAsync(await _lanes[lane].ReadAsync(publisher.Position[lane], rowsMax: 1, size.Bytes, ct).OffContext(), ct).OffContext();
        }
    }

    // Many short rounds share one deletion.
    private async Task CleanAsync(CancellationToken ct)
    {
        if (clock.GetElapsedTime(_cleanedAt) < RelayPlan.PollInterval)
        {
            return;
        }
        for (int lane = 0; lane < _lanes.Length; lane++)
        {
            await lease.KeepAsync(ct).OffContext();
            await _lanes[lane].CleanAsync(publisher.Position[lane], ct).OffContext();
        }
        _cleanedAt = clock.GetTimestamp();
    }

    private async Task ResumeAsync(CancellationToken ct)
    {
        List<OutboxRow> bridges = [];
        foreach (OutboxLane lane in await ReadCountersAsync(ct).OffContext())
        {
            await lease.KeepAsync(ct).OffContext();
            if (await _lanes[lane.Lane].BridgeAsync(publisher.Position[lane.Lane], lane, ct).OffContext() is { } bridge)
            {
                bridges.Add(bridge);
            }
        }
        await PublishAsync(bridges, ct).OffContext();
        await lease.EndResumeAsync(ct).OffContext();
        status.OnResumed(bridges.Count);
    }
}
