using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Clocks;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Groups;

/// <summary>
/// Deletes committed offsets that were not used for <see cref="GroupOptions.OffsetsRetention"/>: those of groups without members and commits, and
/// those of topics that no member of a stable consumer group subscribes to (KIP-211). Also records that a group has lost its members,
/// where that could not be stored at once.
/// </summary>
internal sealed class OffsetExpiry(
    GroupStore store, GroupTable groups, GroupWrites writes, Func<TopicId, TopicDescription?> findTopic, GroupOptions options, TimeProvider clock,
    IRandomSource random, BackgroundLoops loops, ILogger logger)
{
    private readonly TrustedClock _clock = TrustedClock.Of(clock);

    // Topics with old offsets that no member subscribed to at the last search. A consumer that is just restarting is back by the next search.
    private Dictionary<string, HashSet<TopicId>> _unreadByGroup = [];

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
                    string name = GroupName.Shorten(stored.Group);
                    Log.OffsetsExpired(logger, name, expired);
                }
            }
            finally
            {
                groups.Release(group);
            }
        }
        _unreadByGroup = unreadByGroup;
        groups.ForgetEmpty();
    }

    private Task<int> ExpireEmptyAsync(StoredGroup stored, DateTimeOffset now, CancellationToken ct) =>
        stored.HasMembers
            ? NoteEmptiedAsync(stored.Group, _clock.GetUtcNow(), ct)
            : writes.DeleteAsync(stored.Group, () => store.ExpireAsync(stored.Group, now - options.OffsetsRetention, ct));

    private async Task<int> ExpireUnreadAsync(
        ConsumerGroup group, StoredGroup stored, DateTimeOffset now, Dictionary<string, HashSet<TopicId>> unreadByGroup, CancellationToken ct)
    {
        if (stored.EmptiedAt is not null)
        {
            await NoteEmptiedAsync(group.Name, null, ct);
        }
        DateTimeOffset before = now - options.OffsetsRetention;
        HashSet<TopicId> unread = TopicsOf(await store.FetchOffsetsAsync(group.Name, ct), before);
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
                : writes.DeleteAsync(group.Name, () => DeleteAsync(group.Name, forgotten, before, ct));
        });
        return expiry is null ? 0 : await expiry;
    }

    // Reads the offsets again now that no other write is in progress. Offsets committed or staged in the meantime stay.
    private async Task<int> DeleteAsync(string group, HashSet<TopicId> topics, DateTimeOffset before, CancellationToken ct)
    {
        List<TopicPartition> expired = [];
        foreach (GroupOffset offset in await store.FetchOffsetsAsync(group, ct))
        {
            if (offset.CommittedAt < before && !offset.HasPending && topics.Contains(offset.Partition.Topic))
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

    private static HashSet<TopicId> TopicsOf(IReadOnlyList<GroupOffset> offsets, DateTimeOffset before)
    {
        HashSet<TopicId> topics = [];
        foreach (GroupOffset offset in offsets)
        {
            if (offset.CommittedAt < before)
            {
                topics.Add(offset.Partition.Topic);
            }
        }
        return topics;
    }
}
