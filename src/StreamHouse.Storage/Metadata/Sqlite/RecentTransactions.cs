using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Transactions;

namespace StreamHouse.Storage.Metadata.Sqlite;

/// <summary>
/// Remembers the rows of unfinished transactions as they were written, so that the next request needs no query. That is only right for a database
/// that no other process changes. Finished rows are left out, because they can expire. Thread-safe.
/// </summary>
internal sealed class RecentTransactions
{
    public const int RowsMax = 1024;
    public const int PartitionsMax = 64;

    private readonly Lock _lock = new();

    // Each write takes a new slot. So a write that completes late cannot replace the row of a later one.
    private readonly Dictionary<(string AgentGroup, string Id), Slot> _slots = [];

    /// <summary>Returns the stored row, or null if only the database knows it.</summary>
    public StoredTransaction? Find(string agentGroup, string id)
    {
        lock (_lock)
        {
            return _slots.GetValueOrDefault((agentGroup, id))?.Row;
        }
    }

    /// <summary>Runs a compare-and-set, and remembers its row if it succeeds.</summary>
    public async Task<bool> ChangeAsync(string agentGroup, StoredTransaction row, Func<Task<bool>> write)
    {
        Slot slot = new();
        lock (_lock)
        {
            if (!_slots.Remove((agentGroup, row.Id)) && _slots.Count == RowsMax)
            {
                _slots.Clear();
            }
            if ((row.State == TransactionState.Ongoing || row.IsDecided) && row.Partitions.Count <= PartitionsMax)
            {
                _slots.Add((agentGroup, row.Id), slot);
            }
        }
        bool isStored = await write();
        lock (_lock)
        {
            slot.Row = isStored ? AsRead(row) : null;
        }
        return isStored;
    }

    /// <summary>Forgets all rows after a write that may have changed any of them.</summary>
    public async Task<T> ForgetAfterAsync<T>(Task<T> write)
    {
        try
        {
            return await write;
        }
        finally
        {
            lock (_lock)
            {
                _slots.Clear();
            }
        }
    }

    // The database keeps whole milliseconds.
    private static StoredTransaction AsRead(StoredTransaction row) => row with
    {
        Timeout = TimeSpan.FromMilliseconds((long)row.Timeout.TotalMilliseconds),
        ChangedAt = AsRead(row.ChangedAt),
        StartedAt = row.StartedAt is { } started ? AsRead(started) : null,
    };

    private static DateTimeOffset AsRead(DateTimeOffset time) => DateTimeOffset.FromUnixTimeMilliseconds(time.ToUnixTimeMilliseconds());

    private sealed class Slot
    {
        public StoredTransaction? Row { get; set; }
    }
}
