using StreamHouse.Broker.Reading;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Remote;

/// <summary>Serves fetches of all partitions, including those that other processes lead.</summary>
/// <param name="followed">The partitions that other processes lead.</param>
/// <param name="fetches">Reads the partitions that <see cref="FollowedPartitions.FindReadable"/> finds.</param>
internal sealed class FollowerReads(FollowedPartitions followed, FetchCoordinator fetches)
{
    /// <summary>Finds a partition that another process leads. Null if this process leads it, or if there is no such partition.</summary>
    public FollowedPartition? FindFollowed(TopicPartition partition) => followed.FindReadable(partition) as FollowedPartition;

    /// <summary>See <see cref="IPartitions.FetchAsync"/>.</summary>
    public async ValueTask<FetchResult> FetchAsync(FetchRequest request, CancellationToken ct)
    {
        await followed.RefreshAsync(request, ct);
        return await fetches.FetchAsync(request, ct);
    }
}
