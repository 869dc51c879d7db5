namespace StreamHouse.Contracts.Transactions;

/// <summary>The producer id and epoch that a producer writes into its batches.</summary>
/// <param name="Id">The producer id.</param>
/// <param name="Epoch">The producer epoch. A higher one fences the lower ones.</param>
public readonly record struct ProducerIdentity(long Id, short Epoch);
