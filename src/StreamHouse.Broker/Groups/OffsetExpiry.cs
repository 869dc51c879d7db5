using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Clocks;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Groups;

/// <summary>
/// Deletes committed offsets that were not used for their <see cref="LifetimeIn">lifetime</see>: those of groups without members and commits, and
/// those of topics that no member of a stable consumer group subscribes to (KIP-211). Also records that a group has lost its members,
/// where that could not be stored at once.
/// </summary>
internal sealed class OffsetExpiry(
    GroupStore store, GroupTable groups, GroupWrites writes, Func<TopicId, TopicDescription?> findTopic, GroupOptions options, TimeProvider clock,
    IRandomSource random, BackgroundLoops loops, ILogger logger)
{
    // Without a bound, the abandoned groups of a topic that keeps its records forever would pile up.
    private static readonly TimeSpan LifetimeMax = TimeSpan.FromDays(365);

    private readonly TrustedClock _clock = TrustedClock.Of(clock);

    // Topics with old offsets that no member subscribed to at the last search. A consumer that is just restarting is back by the next search.
    private Dictionary<string, HashSet<TopicId>> _unreadByGroup = [];

    /// <summary>Reads the state of partitions. Without it, no offset waits for unread records.</summary>
    public Func<IReadOnlyList<TopicPartition>, CancellationToken, Task<IReadOnlyList<PartitionStatus>>>? ReadLogsAsync { get; set; }

    /// <summary>Runs until cancelled. A failed pass is repeated.</summary>
    public Task RunAsync(CancellationToken ct) =>
        loops.RepeatAsync(BackgroundLoop.OffsetExpiry, () => Jitter.Around(options.OffsetsCheckInterval, random), RunOnceAsync, ct);

    /// <summary>Checks all groups once. Does nothing while the wall clock jumps, because offsets would look older than they are.</summary>
    public async Task RunOnceAsync(CancellationToken ct)
    {
        if (_clock.ReadForExpiry() is not { } now)
        {
            return;
        }
        Dictionary<string, HashSet<TopicId>> unreadByGroup = new(StringComparer.Ordinal);
        (int offsets, int groupCount, string last) = (0, 0, "");
        foreach (StoredGroup stored in (await store.ListGroupsAsync(ct)).Where(static g => !g.IsShare))
        {
            ct.ThrowIfCancellationRequested();
            ConsumerGroup group = groups.AcquireToDelete(stored.Group);
            try
            {
                int expired = await (group.Administration.IfEmpty(() => ExpireEmptyAsync(stored, now, ct))
                    ?? ExpireUnreadAsync(group, stored, now, unreadByGroup, ct));
                if (expired > 0)
                {
                    (offsets, groupCount, last) = (offsets + expired, groupCount + 1, GroupName.Shorten(stored.Group));
                }
            }
            finally
            {
                groups.Release(group);
            }
        }
        if (offsets > 0)
        {
            Log.OffsetsExpired(logger, offsets, groupCount, last);
        }
        _unreadByGroup = unreadByGroup;
        groups.ForgetEmpty();
    }

    private Task<int> ExpireEmptyAsync(StoredGroup stored, DateTimeOffset now, CancellationToken ct) =>
        stored.HasMembers
            ? NoteEmptiedAsync(stored.Group, _clock.GetUtcNow(), ct)
            : writes.DeleteAsync(stored.Group, () => DeleteOldAsync(stored, now, ct));

    // The offsets of an empty group expire together, so the topic with the longest retention decides.
    private async Task<int> DeleteOldAsync(StoredGroup stored, DateTimeOffset now, CancellationToken ct)
    {
        TimeSpan lifetime = options.OffsetsRetention;
        if (now - stored.EmptiedAt <= lifetime)
        {
            return 0;
        }
        IReadOnlyList<GroupOffset> offsets = await store.FetchOffsetsAsync(stored.Group, ct);
        foreach (GroupOffset offset in offsets)
        {
            TimeSpan own = LifetimeIn(offset.Partition.Topic);
            lifetime = own > lifetime ? own : lifetime;
        }
        if (lifetime < LifetimeMax && await HasUnreadAsync([.. offsets.Where(offset => now - offset.CommittedAt > lifetime)], ct))
        {
            lifetime = LifetimeMax;
        }
        return await store.ExpireAsync(stored.Group, now - lifetime, ct);
    }

    // Records that came after a group had stopped outlive its offsets. The group would skip them, although its offsets are still valid.
    private async Task<bool> HasUnreadAsync(List<GroupOffset> offsets, CancellationToken ct)
    {
        offsets.RemoveAll(offset => !(offset.Partition.Partition < findTopic(offset.Partition.Topic)?.Partitions));
        if (offsets.Count == 0 || ReadLogsAsync is null || options.OffsetsRetention < GroupOptions.OffsetsRetentionDefault)
        {
            return false;
        }
        IReadOnlyList<PartitionStatus> logs = await ReadLogsAsync(offsets.ConvertAll(offset => offset.Partition), ct);
        return offsets.Zip(logs).Any(pair => pair.Second.LogStartOffset <= pair.First.Offset && pair.First.Offset < pair.Second.HighWatermark);
    }

    /// <summary>
    /// How long an unused offset lives. A group without offsets usually starts at the end, and would skip the records that its topic has kept
    /// for it. So an offset lives as long as those records, unless the operator has shortened the retention of offsets.
    /// </summary>
    private TimeSpan LifetimeIn(TopicId topic)
    {
        if (options.OffsetsRetention < GroupOptions.OffsetsRetentionDefault || findTopic(topic)?.Config is not { } config)
        {
            return options.OffsetsRetention;
        }
        bool keepsForever = config.RetentionMs < 0 || !config.CleanupPolicy.HasFlag(CleanupPolicy.Delete);
        TimeSpan kept = keepsForever ? LifetimeMax : TimeSpan.FromMilliseconds(Math.Min(config.RetentionMs, LifetimeMax.TotalMilliseconds));
        return kept > options.OffsetsRetention ? kept : options.OffsetsRetention;
    }

    private bool IsOld(GroupOffset offset, DateTimeOffset now) => now - offset.CommittedAt > LifetimeIn(offset.Partition.Topic);

    private async Task<int> ExpireUnreadAsync(
        ConsumerGroup group, StoredGroup stored, DateTimeOffset now, Dictionary<string, HashSet<TopicId>> unreadByGroup, CancellationToken ct)
    {
        if (stored.EmptiedAt is not null)
        {
            await NoteEmptiedAsync(group.Name, null, ct);
        }
        HashSet<TopicId> unread = [.. (await store.FetchOffsetsAsync(group.Name, ct)).Where(o => IsOld(o, now)).Select(o => o.Partition.Topic)];
        if (unread.Count == 0)
        {
            return 0;
        }
        Task<int>? expiry = group.Administration.TryExpireOffsets(isSubscribed =>
        {
            unread.RemoveWhere(topic => findTopic(topic) is not { } live || isSubscribed(live.Name));
            unreadByGroup.Add(group.Name, unread);
            HashSet<TopicId> forgotten = [.. unread];
            forgotten.IntersectWith(_unreadByGroup.GetValueOrDefault(group.Name) ?? []);
            return forgotten.Count == 0 ? Task.FromResult(0)
                : writes.DeleteAsync(group.Name, () => DeleteAsync(group.Name, forgotten, now, ct));
        });
        return expiry is null ? 0 : await expiry;
    }

    // Reads the offsets again now that no other write is in progress. Offsets committed or staged in the meantime stay.
    private async Task<int> DeleteAsync(string group, HashSet<TopicId> topics, DateTimeOffset now, CancellationToken ct)
    {
        List<TopicPartition> expired = [];
        foreach (GroupOffset offset in await store.FetchOffsetsAsync(group, ct))
        {
            if (IsOld(offset, now) && !offset.HasPending && topics.Contains(offset.Partition.Topic))
            {
                expired.Add(offset.Partition);
            }
        }
        await store.DeleteOffsetsAsync(group, expired, ct);
        return expired.Count;
    }

    private Task<int> NoteEmptiedAsync(string group, DateTimeOffset? emptiedAt, CancellationToken ct) => writes.WriteAsync(group, async () =>
    {
        await store.SetEmptiedAsync(group, emptiedAt, ct);
        return 0;
    });
}
