using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Storage.Metadata.Sqlite;

namespace StreamHouse.Tests.Metadata;

public sealed class RecentTransactionsTests
{
    private static readonly StoredTransaction Open =
        new("x", new ProducerIdentity(1, 0), TimeSpan.FromMinutes(1), DateTimeOffset.UnixEpoch) { State = TransactionState.Ongoing };

    private readonly RecentTransactions _recent = new();

    [Fact]
    public async Task A_row_is_known_only_after_its_write()
    {
        await StoreAsync(Open);
        TaskCompletionSource<bool> write = new();

        Task changed = _recent.ChangeAsync("", Open with { Version = 1 }, () => write.Task);
        _recent.Find("", "x").ShouldBeNull();
        write.SetResult(true);
        await changed;

        _recent.Find("", "x").ShouldBe(Open with { Version = 1 });
        _recent.Find("other", "x").ShouldBeNull();
    }

    [Fact]
    public async Task A_write_that_completes_late_does_not_reopen_the_transaction()
    {
        TaskCompletionSource<bool> write = new();
        Task first = _recent.ChangeAsync("", Open, () => write.Task);

        await StoreAsync(Open with { Version = 1, State = TransactionState.CompleteAbort });
        write.SetResult(true);
        await first;

        _recent.Find("", "x").ShouldBeNull();
    }

    [Fact]
    public async Task A_write_with_an_unknown_outcome_leaves_the_row_to_the_database()
    {
        await StoreAsync(Open);

        await Should.ThrowAsync<IOException>(_recent.ChangeAsync("", Open with { Version = 1 }, () => throw new IOException()));

        _recent.Find("", "x").ShouldBeNull();
    }

    [Fact]
    public async Task Memory_is_bounded()
    {
        string[] ids = [.. Enumerable.Range(0, 3 * RecentTransactions.RowsMax).Select(n => $"id-{n}")];

        await Task.WhenAll(ids.Select(id => StoreAsync(Open with { Id = id })));
        ids.Count(id => _recent.Find("", id) is not null).ShouldBeInRange(1, RecentTransactions.RowsMax);

        await StoreAsync(Open with { Partitions = new TopicPartition[RecentTransactions.PartitionsMax + 1] });
        _recent.Find("", "x").ShouldBeNull();
    }

    private Task<bool> StoreAsync(StoredTransaction row) => _recent.ChangeAsync("", row, () => Task.FromResult(true));
}
