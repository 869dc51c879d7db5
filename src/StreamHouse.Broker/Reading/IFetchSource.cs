using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Reading;

/// <summary>What one read of a fetch needs of a partition.</summary>
internal interface IFetchSource
{
    /// <summary>The partition.</summary>
    TopicPartition Partition { get; }

    /// <summary>The topic's name.</summary>
    string Topic { get; }

    /// <summary>The partition's marks.</summary>
    PartitionStatus Describe();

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

    /// <summary>Lists the aborted transactions in memory that overlap a range of offsets. Null if there are none.</summary>
    /// <param name="fromOffset">The first offset.</param>
    /// <param name="toOffset">The offset after the last. At most the last stable offset.</param>
    /// <param name="knownFrom">Transactions whose markers are below this offset are missing. The metadata has them.</param>
    List<AbortedTransaction>? ListAborted(long fromOffset, long toOffset, out long knownFrom);

    /// <summary>Compares the partition with its row in the metadata, and applies the marks of a partition that another process leads.</summary>
    /// <returns>False if this process has led the partition until now, but has lost it.</returns>
    bool Confirm(Lease row);

    /// <summary>Applies a log start that is in the metadata. It only moves forward.</summary>
    void SetLogStart(long logStart);
}
