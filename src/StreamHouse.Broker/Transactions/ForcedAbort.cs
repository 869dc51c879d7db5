using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Transactions;

namespace StreamHouse.Broker.Transactions;

/// <summary>Lets a store abort a transaction as part of another change.</summary>
public static class ForcedAbort
{
    /// <summary>Aborts an open transaction as its timeout would. The coordinator's scan writes the markers.</summary>
    public static TransactionChange Of(StoredTransaction open)
    {
        ArgumentNullException.ThrowIfNull(open);
        return new(open, open.Bump(mayContinue: true) with { State = TransactionState.PrepareAbort, Version = open.Version + 1 })
        {
            DropsOffsets = true,
        };
    }
}
