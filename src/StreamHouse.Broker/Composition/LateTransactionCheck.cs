using StreamHouse.Broker.Producers;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Composition;

/// <summary>
/// Closes the one cycle among the parts: a partition asks the transaction coordinator before a transaction's first batch, and the coordinator writes
/// its markers to partitions. The partitions are built first, and get this object.
/// </summary>
internal sealed class LateTransactionCheck(FailureLatch latch) : ITransactionCheck
{
    private ITransactionCheck? _coordinator;

    public void Connect(ITransactionCheck coordinator) => _coordinator = coordinator;

    public Task<int> CheckAsync(TransactionClaim claim, long producerId, short epoch, TopicPartition partition, CancellationToken ct)
    {
        Invariant.Check(_coordinator is not null, "No batch arrives before the engine is complete.", latch);
        return _coordinator.CheckAsync(claim, producerId, epoch, partition, ct);
    }
}
