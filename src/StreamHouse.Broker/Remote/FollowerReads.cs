using StreamHouse.Broker.Reading;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Remote;

/// <summary>Serves fetches of all partitions, including those that other processes lead.</summary>
/// <param name="followed">The partitions that other processes lead.</param>
/// <param name="fetches">Reads the partitions that <see cref="FollowedPartitions.FindReadable"/> finds.</param>
internal sealed class FollowerReads(FollowedPartitions followed, FetchCoordinator fetches, LinearizableReads linearizable, OffsetFinder offsets)
{
    /// <summary>Reads the quorum partitions.</summary>
    public RemoteTails Tails => followed.Tails;

    /// <summary>Finds a partition that another process leads. Null if this process leads it, or if there is no such partition.</summary>
    public FollowedPartition? FindFollowed(TopicPartition partition) => followed.FindReadable(partition) as FollowedPartition;

    /// <summary>Finds an offset in a partition that another process leads. Only an eventual query uses the marks that are already here.</summary>
    public Task<OffsetResult> FindOffsetAsync(
        FollowedPartition partition, OffsetQuery query, long timestampMs, ReadConsistency consistency, OffsetPatience patience,
        CancellationToken ct) => StorageFaults.TranslateAsync(async () =>
    {
        bool isKnown = consistency == ReadConsistency.Eventual && !partition.MustRefresh(offset: -1, FollowedPartition.AgeMax);
        if (partition.HasRemoteTail)
        {
            return isKnown && query == OffsetQuery.Latest && partition.Marks is var marks
                ? new OffsetResult(marks.HighWatermark, -1, marks.Epoch)
                : await Tails.FindOffsetAsync(partition, query, timestampMs, consistency, ct);
        }
        if (!isKnown)
        {
            await linearizable.ConfirmAsync(partition, ct);
        }
        return await offsets.FindAsync(partition, query, timestampMs, patience, ct);
    });

    /// <summary>Finds where an epoch ends in a partition that another process leads.</summary>
    public async Task<EpochEnd> FindEpochEndAsync(FollowedPartition partition, EpochHistory epochs, long epoch, CancellationToken ct)
    {
        if (partition.HasRemoteTail)
        {
            return await Tails.FindEpochEndAsync(partition, epoch, ct);
        }
        await linearizable.ConfirmAsync(partition, ct);
        return await epochs.FindEndAsync(partition, epoch, ct);
    }

    /// <summary>See <see cref="IPartitions.FetchAsync"/>.</summary>
    public async ValueTask<FetchResult> FetchAsync(FetchRequest request, CancellationToken ct)
    {
        await followed.RefreshAsync(request, ct);
        return await fetches.FetchAsync(request, ct);
    }
}
