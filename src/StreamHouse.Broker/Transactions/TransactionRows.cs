using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Transactions;

namespace StreamHouse.Broker.Transactions;

/// <summary>Reads and changes the rows of transactional ids. Starts the markers once an outcome is stored. Thread-safe.</summary>
internal sealed class TransactionRows(TransactionServices services, MarkerWriter markers)
{
    private const int WrittenMax = 1024;
    private const int WrittenPartitionsMax = 256;

    private readonly Dictionary<string, StoredTransaction> _written = new(StringComparer.Ordinal);
    private bool _hasWritten;

    /// <summary>Returns the row that this process last stored for a producer. It may be outdated, so only a successful write may rest on it.</summary>
    public StoredTransaction? Guess(string id, ProducerIdentity producer)
    {
        lock (_written)
        {
            return _written.GetValueOrDefault(id) is { } row && row.IsHeldBy(producer) && !row.HasTimedOut(services.Clock.GetUtcNow()) ? row : null;
        }
    }

    /// <summary>Whether this process has tried to change a row since the last call.</summary>
    public bool TakeHasWritten() => Interlocked.Exchange(ref _hasWritten, false);

    public async Task<StoredTransaction?> FindAsync(string id, CancellationToken ct) => TransactionalIds.IsValid(id)
        ? await StorageFaults.TranslateAsync(() => services.Store.FindTransactionAsync(services.AgentGroup, id, ct)) : null;

    /// <summary>Reads a row for a request. If the transaction has timed out, it aborts it first, so a late commit fails without a scan.</summary>
    public async Task<StoredTransaction?> FindInTimeAsync(string id, CancellationToken ct)
    {
        StoredTransaction? row;
        while ((row = await FindAsync(id, ct)) is not null && row.HasTimedOut(services.Clock.GetUtcNow()))
        {
            await TimeOutAsync(row, ct);
        }
        return row;
    }

    /// <summary>Aborts an open transaction that has timed out, unless its row has changed meanwhile.</summary>
    public async Task TimeOutAsync(StoredTransaction open, CancellationToken ct)
    {
        if (await TryEndAsync(open, open.Decide(commits: false, services.Latch).Bump(mayContinue: true), TransactionOutcome.TimedOut, ct))
        {
            Log.TimedOut(services.Logger, open.Id, open.Timeout);
        }
    }

    public Task<IReadOnlyList<StoredTransaction>> ListAsync(bool onlyUnfinished, CancellationToken ct) =>
        StorageFaults.TranslateAsync(() => services.Store.ListTransactionsAsync(services.AgentGroup, onlyUnfinished, ct));

    /// <summary>Stores a new id. Returns false if another process has just stored it.</summary>
    public async Task<bool> TryAddAsync(StoredTransaction row, CancellationToken ct)
    {
        int idsMax = services.Options.IdsMax;

        // Two processes may remove the same old ids. The slower one then finds room, or further old ids, at its second attempt.
        bool isAdded = await StorageFaults.TranslateAsync(async () =>
            await services.Store.TryAddTransactionAsync(services.AgentGroup, row, idsMax, ct)
            || await services.Store.TryAddTransactionAsync(services.AgentGroup, row, idsMax, ct));
        return isAdded || await FindAsync(row.Id, ct) is not null ? isAdded : throw new BrokerException(
            BrokerErrorCode.TransactionLimitReached,
            $"There are {idsMax} transactional ids already. Reuse ids, shorten Transactions:IdRetention, or raise Transactions:IdsMax.");
    }

    /// <summary>Replaces a row whose transaction stays open, or has all its markers. Returns false if the row has changed meanwhile.</summary>
    public Task<bool> TryChangeAsync(StoredTransaction before, StoredTransaction after, CancellationToken ct) =>
        TryStoreAsync(before, after, publishes: false, drops: before.IsDecided, ct);

    /// <summary>Stores the outcome of an open transaction, and starts its markers. Returns false if the row has changed meanwhile.</summary>
    public async Task<bool> TryEndAsync(StoredTransaction open, StoredTransaction ended, TransactionOutcome outcome, CancellationToken ct)
    {
        // Published offsets stay staged until the markers are written. So a consumer that asks for stable offsets also finds the records.
        if (!await TryStoreAsync(open, ended, publishes: ended.IsCommitted, drops: ended.State != TransactionState.PrepareCommit, ct))
        {
            return false;
        }
        services.Metrics.TransactionEnded(outcome);
        markers.Start(ended);
        return true;
    }

    /// <summary>Waits for the markers of a decided transaction, and returns its row as complete. The caller stores that.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.ConcurrentTransactions"/> if the markers take too long.</exception>
    public async Task<StoredTransaction> FinishAsync(StoredTransaction row, CancellationToken ct) =>
        !row.IsDecided ? row
        : await markers.TryFinishAsync(row, ct) ? row.Complete()
        : throw new BrokerException(
            BrokerErrorCode.ConcurrentTransactions, "Some partitions still lack the marker of the producer's last transaction. Try again soon.");

    private async Task<bool> TryStoreAsync(StoredTransaction before, StoredTransaction after, bool publishes, bool drops, CancellationToken ct)
    {
        if (services.Latch.IsBroken)
        {
            throw new BrokerException(BrokerErrorCode.ShuttingDown, FailureLatch.BrokenMessage);
        }
        TransactionChange change = new(before, after with { Version = before.Version + 1, ChangedAt = services.Clock.GetUtcNow() })
        {
            PublishesOffsets = publishes, DropsOffsets = drops,
        };
        bool isStored = false;
        try
        {
            return isStored = await StorageFaults.TranslateAsync(() => services.Store.TryChangeTransactionAsync(services.AgentGroup, change, ct));
        }
        finally
        {
            // A write whose response was lost may have left work for the scan too.
            Volatile.Write(ref _hasWritten, true);
            Remember(change.After, isStored);
        }
    }

    private void Remember(StoredTransaction row, bool isStored)
    {
        lock (_written)
        {
            if (!_written.Remove(row.Id) && _written.Count >= WrittenMax)
            {
                _written.Clear();
            }
            if (isStored && row.Partitions.Count <= WrittenPartitionsMax)
            {
                _written.Add(row.Id, row);
            }
        }
    }
}
