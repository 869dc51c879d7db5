using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Partitions;

namespace StreamHouse.Broker.Lifecycle;

/// <summary>
/// A recovery of the node log refuses batches of unknown groups, so the metadata remembers the groups of deleted topics. This removes them once their
/// batches have left the log. A start does the same, but a server may run for years.
/// </summary>
internal sealed class DeletedGroupSweep(ILeaseStore store, LedPartitions partitions, TimeProvider clock)
{
    private static readonly TimeSpan Interval = TimeSpan.FromDays(1);

    private long _sweptAt = clock.GetTimestamp();

    public async Task RunIfDueAsync(CancellationToken ct)
    {
        if (clock.GetElapsedTime(_sweptAt) < Interval)
        {
            return;
        }
        _sweptAt = clock.GetTimestamp();
        IEnumerable<DeletedGroup> own = (await store.ListDeletedGroupsAsync(ct)).Where(group => group.NodeLog == partitions.NodeLogId);
        if (partitions.FilterAbsentFromLog(own.Select(static group => group.GroupId)) is { Count: > 0 } gone)
        {
            await store.ForgetDeletedGroupsAsync(gone, ct);
        }
    }
}
