using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Reading;

/// <summary>Gets the marks and the newest batches of quorum partitions from the processes that lead them.</summary>
internal interface IRemoteTails
{
    /// <summary>Prepares one read of a fetch, with one call for each leader.</summary>
    /// <param name="request">The fetch.</param>
    /// <param name="find">Finds its partitions.</param>
    /// <param name="bytesMax">The limit for all batches. Each leader's first batch may exceed it. Null to get no batches.</param>
    /// <param name="isFirst">False after the fetch has waited. The marks are then at least as new as its consistency demands.</param>
    /// <param name="ct">Cancels the calls.</param>
    /// <returns>A source for each partition with a remote tail, by index in the request. Null if there is none.</returns>
    ValueTask<IFetchSource?[]?> ReadAsync(
        FetchRequest request, Func<TopicPartition, IReadablePartition?> find, int? bytesMax, bool isFirst, CancellationToken ct);
}
