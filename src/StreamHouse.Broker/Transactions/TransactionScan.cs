using StreamHouse.Broker.Clocks;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Transactions;

namespace StreamHouse.Broker.Transactions;

/// <summary>
/// The coordinator's background work. It aborts transactions that have timed out, and finishes those that another process has decided. It also marks
/// the transactions of idle producers as complete, and removes unused ids. Without transactions it only reads.
/// </summary>
internal sealed class TransactionScan(TransactionServices services, TransactionRows rows, MarkerWriter markers, TransactionShards shards)
{
    // Other processes can begin transactions without telling this one.
    private const int PassesPerIdleRead = 10;

    private static readonly TimeSpan ExpiryIntervalMax = TimeSpan.FromMinutes(10);

    private readonly TrustedClock _clock = TrustedClock.Of(services.Clock);
    private long _expiredAt = services.Clock.GetTimestamp();
    private Dictionary<(long ProducerId, int Number), long> _firstSeen = [];
    private long _led;
    private int _passesUntilRead;
    private volatile int _unfinished;

    /// <summary>The open and the decided transactions that this process coordinates, as of the last pass.</summary>
    public int Unfinished => _unfinished;

    /// <summary>Runs until cancelled. A failed pass is repeated.</summary>
    public Task RunAsync(CancellationToken ct) =>
        services.Loops.RepeatAsync(BackgroundLoop.TransactionScan, () => services.Options.CheckInterval, RunOnceAsync, ct);

    /// <summary>Runs one pass.</summary>
    public async Task RunOnceAsync(CancellationToken ct)
    {
        long led = shards.Led;
        _passesUntilRead = rows.TakeHasWritten() || led != _led ? 0 : Math.Max(0, _passesUntilRead - 1);
        _led = led;
        if (led == 0)
        {
            _unfinished = 0;
        }
        else if (_passesUntilRead == 0)
        {
            await EndUnfinishedAsync(ct);
            _passesUntilRead = _unfinished > 0 ? 1 : PassesPerIdleRead;
        }
        await CompleteIdleAsync(ct);

        // The leader of the first shard removes the unused ids of all shards.
        if ((led & 1) != 0)
        {
            await ExpireAsync(ct);
        }
    }

    private async Task EndUnfinishedAsync(CancellationToken ct)
    {
        StoredTransaction[] mine = [.. (await rows.ListAsync(onlyUnfinished: true, ct)).Where(row => shards.Coordinates(row.Id))];
        _unfinished = mine.Length;
        await TimeOutWatchedAsync(mine, ct);
        foreach (StoredTransaction listed in mine)
        {
            bool isDue = listed.State == TransactionState.Ongoing
                ? listed.HasTimedOut(services.Clock.GetUtcNow())
                : !markers.HasFinished(listed);
            if (isDue && await rows.FindInTimeAsync(listed.Id, ct) is { } row)
            {
                markers.Start(row);
            }
        }
    }

    // A transaction that began while the wall clock was ahead would stay open until the clock catches up. So the scan also measures the time itself.
    private async Task TimeOutWatchedAsync(StoredTransaction[] unfinished, CancellationToken ct)
    {
        StoredTransaction[] open = Array.FindAll(unfinished, static row => row.State == TransactionState.Ongoing);
        long now = services.Clock.GetTimestamp();
        _firstSeen = open.ToDictionary(KeyOf, row => _firstSeen.GetValueOrDefault(KeyOf(row), now));
        foreach (StoredTransaction listed in open.Where(row => services.Clock.GetElapsedTime(_firstSeen[KeyOf(row)], now) > row.Timeout))
        {
            if (await rows.FindAsync(listed.Id, ct) is { State: TransactionState.Ongoing } row && KeyOf(row) == KeyOf(listed))
            {
                await rows.TimeOutAsync(row, ct);
            }
        }

        static (long, int) KeyOf(StoredTransaction row) => (row.Producer.Id, row.Number);
    }

    // The first write of a producer's next transaction completes the last one too. So only producers that pause cost this write.
    private async Task CompleteIdleAsync(CancellationToken ct)
    {
        foreach (StoredTransaction written in markers.FindIdle())
        {
            if (await rows.FindAsync(written.Id, ct) is { } row && markers.HasFinished(row))
            {
                await rows.TryChangeAsync(row, row.Complete(), ct);
            }
            markers.Forget(written);
        }
    }

    private async Task ExpireAsync(CancellationToken ct)
    {
        TimeSpan retention = services.Options.IdRetention;
        TimeSpan since = services.Clock.GetElapsedTime(_expiredAt);
        if ((since < retention && since < ExpiryIntervalMax) || _clock.ReadForExpiry() is not { } now)
        {
            return;
        }
        _expiredAt = services.Clock.GetTimestamp();
        if (await services.Store.ExpireTransactionsAsync(services.AgentGroup, now - retention, ct) is > 0 and var expired)
        {
            Log.IdsExpired(services.Logger, expired);
        }
    }
}
