namespace StreamHouse.Contracts.Groups;

/// <summary>Names the transaction that holds offsets until it commits.</summary>
/// <param name="ProducerId">Its producer id. No two transactional ids have the same.</param>
/// <param name="Number">Its number among the transactions of that producer id.</param>
/// <param name="OffsetsMax">How many offsets it may hold.</param>
public readonly record struct StagingTransaction(long ProducerId, int Number, int OffsetsMax);
