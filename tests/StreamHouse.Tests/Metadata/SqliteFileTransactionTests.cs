using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Transactions;

namespace StreamHouse.Tests.Metadata;

/// <summary>Only a store on a file remembers the rows of transactions.</summary>
[OnStore(StoreKind.File)]
public sealed class SqliteFileTransactionTests : TransactionStoreContract
{
    [Fact]
    public async Task Taking_verdicts_forgets_a_decided_row()
    {
        await RememberAsync(TransactionState.PrepareCommit);

        await Store.TakeVerdictsAsync(milestone: 0, Ct);

        (await Store.FindTransactionAsync("", "x", Ct)).ShouldBeNull();
    }

    [Fact]
    public async Task A_cut_forgets_an_open_row()
    {
        await RememberAsync(TransactionState.Ongoing);

        await Store.CutAsync(milestone: 0, new NodeLogTails(null, new Dictionary<long, long>(), []), Ct);

        (await Store.FindTransactionAsync("", "x", Ct)).ShouldBeNull();
    }

    private async Task RememberAsync(TransactionState state)
    {
        await Store.GetOrCreateClusterAsync(Id(99), Ct);
        StoredTransaction row = new("x", new(7, 0), TimeSpan.FromMinutes(1), Clock.GetUtcNow());
        await Store.TryAddTransactionAsync("", row, idsMax: 9, Ct);
        (await Store.TryChangeTransactionAsync("", new(row, row with { Version = 1, State = state }), Ct)).ShouldBeTrue();

        StoredTransaction found = (await Store.FindTransactionAsync("", "x", Ct)).ShouldNotBeNull();
        (await Store.FindTransactionAsync("", "x", Ct)).ShouldBeSameAs(found, "the row comes from memory");
    }
}
