using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Reading;

/// <summary>What readers need of a partition: its marks, and the records in memory.</summary>
internal interface IReadablePartition
{
    /// <summary>The partition.</summary>
    TopicPartition Partition { get; }

    /// <summary>The topic's name.</summary>
    string Topic { get; }

    /// <summary>
    /// The reason why reads are refused now. Null while this process leads the partition, as far as it knows, and its leases are valid.
    /// </summary>
    AppendResult? ReadRefusal { get; }

    /// <summary>
    /// Whether some records are not visible yet although their producers have an answer. With <see cref="Acks.Leader"/> and <see cref="Acks.None"/>
    /// producers do not wait until a batch is durable.
    /// </summary>
    bool HidesAnswered { get; }

    /// <summary>The partition's marks.</summary>
    PartitionStatus Describe();

    /// <summary>The partition's marks, and the first visible offset of each epoch in the tail, including the leader's own.</summary>
    (PartitionStatus Status, SortedDictionary<long, long> Starts) DescribeEpochs();

    /// <summary>Reads visible batches from memory.</summary>
    /// <param name="request">What to read.</param>
    /// <param name="bytesMax">The byte limit.</param>
    /// <param name="wholeFirst">Whether to return the first batch even if it is larger than the limit.</param>
    /// <param name="hold">Limits the buffers the read may hold. Null for no limit.</param>
    /// <param name="belowTail">True if the offset is valid but must be read from objects.</param>
    PartitionFetch Read(in FetchPartition request, int bytesMax, bool wholeFirst, FetchHold? hold, out bool belowTail);

    /// <summary>Continues a read in memory, after the batches that came from objects.</summary>
    /// <returns>False if the next batch is in objects, too.</returns>
    bool TryReadOn(PartitionFetch fetch, long offset, int bytesMax);

    /// <summary>
    /// Returns the visible batches that are not in objects, with one reference to each, and the partition's marks at the same moment.
    /// </summary>
    List<TailBatch> RetainUntiered(out PartitionStatus status);

    /// <summary>Lists the aborted transactions in memory that overlap a range of offsets. Null if there are none.</summary>
    /// <param name="fromOffset">The first offset.</param>
    /// <param name="toOffset">The offset after the last. At most the last stable offset.</param>
    /// <param name="knownFrom">Transactions whose markers are below this offset are missing. The metadata has them.</param>
    List<AbortedTransaction>? ListAborted(long fromOffset, long toOffset, out long knownFrom);

    /// <summary>Registers a waiting fetch.</summary>
    /// <returns>False if the fetch must read again now, because the log has changed.</returns>
    bool TryWait(FetchWaiter waiter, in FetchPartition request, long seenHighWatermark);

    /// <summary>Removes a waiting fetch.</summary>
    void EndWait(FetchWaiter waiter);

    /// <summary>Waits until the records that <see cref="HidesAnswered"/> reports now are visible.</summary>
    Task WaitForAnsweredAsync(CancellationToken ct);

    /// <summary>Compares the partition with its row in the metadata, and applies the marks of a partition that another process leads.</summary>
    /// <returns>False if this process has led the partition until now, but has lost it.</returns>
    bool Confirm(Lease row);

    /// <summary>Applies a log start that is in the metadata. It only moves forward.</summary>
    void SetLogStart(long logStart);
}
