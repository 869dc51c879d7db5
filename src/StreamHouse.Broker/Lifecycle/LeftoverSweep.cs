using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Recovery.Ownership;

namespace StreamHouse.Broker.Lifecycle;

/// <summary>Removes the small things that no other pass removes. Only the maintainer runs it.</summary>
internal sealed class LeftoverSweep(ILeaseStore store, LedPartitions partitions, Milestones milestones, TimeProvider clock)
{
    private static readonly TimeSpan Interval = TimeSpan.FromHours(1);

    private long _sweptAt = clock.GetTimestamp();

    public async Task RunIfDueAsync(CancellationToken ct)
    {
        if (clock.GetElapsedTime(_sweptAt) < Interval)
        {
            return;
        }
        _sweptAt = clock.GetTimestamp();
        await ForgetDeletedGroupsAsync(ct);
        await milestones.DeleteStraysAsync(ct);
    }

    // A recovery of the node log refuses batches of unknown groups, so the metadata remembers the groups of deleted topics until their batches have
    // left the log. A start forgets them too, but a server may run for years.
    private async Task ForgetDeletedGroupsAsync(CancellationToken ct)
    {
        IEnumerable<DeletedGroup> own = (await store.ListDeletedGroupsAsync(ct)).Where(group => group.NodeLog == partitions.NodeLogId);
        if (partitions.FilterAbsentFromLog(own.Select(static group => group.GroupId)) is { Count: > 0 } gone)
        {
            await store.ForgetDeletedGroupsAsync(gone, ct);
        }
    }
}
