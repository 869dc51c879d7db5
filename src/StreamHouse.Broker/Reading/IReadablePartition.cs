using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Reading;

/// <summary>What readers need of a partition: its marks, and the records in memory.</summary>
internal interface IReadablePartition : IFetchSource
{
    /// <summary>Whether this is a quorum partition of another process. Only that leader knows the end, and confirms linearizable reads.</summary>
    bool HasRemoteTail => false;

    /// <summary>
    /// The reason why reads are refused now. Null while this process leads the partition, as far as it knows, and its leases are valid.
    /// </summary>
    AppendResult? ReadRefusal { get; }

    /// <summary>
    /// Whether some records are not visible yet although their producers have an answer. With <see cref="Acks.Leader"/> and <see cref="Acks.None"/>
    /// producers do not wait until a batch is durable.
    /// </summary>
    bool HidesAnswered { get; }

    /// <summary>The partition's marks, and the first visible offset of each epoch in the tail, including the leader's own.</summary>
    (PartitionStatus Status, SortedDictionary<long, long> Starts) DescribeEpochs();

    /// <summary>
    /// Returns the visible batches that are not in objects, with one reference to each, and the partition's marks at the same moment.
    /// </summary>
    List<TailBatch> RetainUntiered(out PartitionStatus status);

    /// <summary>Registers a waiting fetch.</summary>
    /// <returns>False if the fetch must read again now, because the log has changed.</returns>
    bool TryWait(FetchWaiter waiter, in FetchPartition request, long seenHighWatermark);

    /// <summary>Removes a waiting fetch.</summary>
    void EndWait(FetchWaiter waiter);

    /// <summary>Waits until the records that <see cref="HidesAnswered"/> reports now are visible.</summary>
    Task WaitForAnsweredAsync(CancellationToken ct);
}
