using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Broker.Queues.State;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirroring.Mirrors;

/// <summary>The queue settings of a group at a source.</summary>
/// <param name="StoredId">The group's id in this cluster's metadata.</param>
/// <param name="Rows">What the group has set, with its mark. Null if they are unknown.</param>
/// <param name="Problem">Why they cannot follow whole.</param>
internal sealed record SourceQueueSettings(string StoredId, Dictionary<string, string>? Rows, string? Problem)
{
    /// <summary>The dead records of its queues, which the source tells together with the settings.</summary>
    public Dictionary<(string Topic, int Partition), DeadList> Dead { get; init; } = [];
}

/// <summary>
/// Gives the groups of copied queues the settings of their source. They are stored before the start offsets, so that no queue exists without them.
/// Settings that cannot follow stop a planned promotion, like offsets that cannot be read.
/// </summary>
internal static class QueueSettingsCopier
{
    private const int GroupsAtOnce = 16;

    /// <summary>Reads the settings of the queues among some offsets. It removes the offsets of groups that were deleted meanwhile.</summary>
    /// <exception cref="LinkException">The source is away. The offsets must wait too, or a forced promotion would lose the settings.</exception>
    public static async Task<List<SourceQueueSettings>> ReadAsync(IRemoteLog remote, List<CopiedOffset> offsets, CancellationToken ct)
    {
        List<SourceQueueSettings> all = [];
        foreach (string[] some in offsets.Where(o => o.IsOfQueue).Select(o => o.Group).Distinct().Chunk(GroupsAtOnce))
        {
            all.AddRange((await TaskWaits.AllAsync(some.Select(group => ReadAsync(remote, group, ct)))).OfType<SourceQueueSettings>());
        }

        // Their copies would lack the settings, such as key order.
        HashSet<string> present = [.. all.Select(settings => settings.StoredId)];
        offsets.RemoveAll(o => o.IsOfQueue && !present.Contains(o.Group));
        return all;
    }

    /// <summary>Stores the settings of a snapshot, and adds the mirrors whose queues lack theirs to <see cref="OffsetSnapshot.Unread"/>.</summary>
    public static async Task StoreAsync(LinkServices services, OffsetSnapshot snapshot, CancellationToken ct)
    {
        if (!snapshot.HasQueues)
        {
            return;
        }
        await services.FollowQueuesAsync();
        ILookup<string, TopicId> mirrors = snapshot.Offsets.Where(o => o.IsOfQueue).ToLookup(o => o.Group, o => o.Partition.Topic);
        foreach (SourceQueueSettings source in snapshot.QueueSettings.Where(source => mirrors.Contains(source.StoredId)))
        {
            if ((await TryStoreAsync(services, source, [.. mirrors[source.StoredId].Distinct()], ct) ?? source.Problem) is { } problem)
            {
                string group = GroupName.Shorten(GroupName.WithoutPrefix(source.StoredId));
                foreach (TopicId mirror in mirrors[source.StoredId])
                {
                    snapshot.Unread.TryAdd(mirror, Follower.Shorten($"The queue settings of the group '{group}' do not follow. {problem}"));
                }
            }
        }
    }

    // Returns null if the group is deleted.
    private static async Task<SourceQueueSettings?> ReadAsync(IRemoteLog remote, string storedId, CancellationToken ct)
    {
        string group = GroupName.WithoutPrefix(storedId);
        if (await remote.ReadGroupSettingsAsync(group, ct) is not { } set)
        {
            return new SourceQueueSettings(storedId, null, "The link's user needs describe-configs on the group.");
        }
        SourceQueueSettings settings = Check(storedId, set);
        settings = DeadRecordCopier.Parse(set.GetValueOrDefault(LinkFacts.DeadRecords, "")) is { } dead
            ? settings with { Dead = dead }
            : settings with { Problem = "The source's list of its dead records is not readable. Upgrade this cluster." };

        // A group that was deleted after its offsets were read looks like one with Kafka's defaults.
        bool isBare = !QueueDefaults.ApplyTo(set) && !set.Keys.Any(GroupSetting.OfQueues.ContainsKey);
        return isBare && await remote.ReadQueueStartsAsync(group, ct) is null or [] ? null : settings;
    }

    private static SourceQueueSettings Check(string storedId, IReadOnlyDictionary<string, string> set)
    {
        Dictionary<string, string> rows = new()
        {
            [QueueDefaults.MarkName] = QueueDefaults.ApplyTo(set) ? QueueDefaults.ServerMark : QueueDefaults.KafkaMark,
        };
        if (QueueDefaults.ImpliesNoCopies(GroupName.WithoutPrefix(storedId), set))
        {
            rows[QueueRules.CopiesRecordsName] = "false";
        }
        string? problem = null;
        foreach (GroupSetting setting in GroupSetting.OfQueues.Values.Where(setting => set.ContainsKey(setting.Name)))
        {
            if (setting.Normalize(set[setting.Name]) is { } value)
            {
                rows[setting.Name] = value;
            }
            else
            {
                problem = $"Here, {setting.Name} must be {setting.Accepts}. Change it at the source.";
            }
        }
        return new SourceQueueSettings(storedId, rows, problem);
    }

    // Returns why the settings were not stored.
    private static async Task<string?> TryStoreAsync(LinkServices services, SourceQueueSettings source, TopicId[] mirrors, CancellationToken ct)
    {
        string group = GroupName.WithoutPrefix(source.StoredId);
        IReadOnlyDictionary<string, string> present = services.Cluster.Settings.Groups.OfQueues(group);
        Dictionary<string, string> rows = source.Rows ?? WithServerDefaults(services.Cluster.Settings.Groups, group);
        string[] different = [.. QueueDefaults.Fill(group, rows).Where(setting => present[setting.Key] != setting.Value).Select(s => s.Key)];
        if (different.Length == 0 || await services.Metadata.FindGroupAsync(source.StoredId, ct) is { IsShare: false })
        {
            return null;
        }

        await services.Book.ReadAsync(ct);
        IReadOnlyList<QueueRow> queues = await services.Metadata.ListQueuesAsync(source.StoredId, null, ct);
        string? link = mirrors.Select(id => LinkOf(services, id)).FirstOrDefault(name => name is not null);
        if (link is null || (source.Rows is null && queues.Count > 0))
        {
            return null;
        }

        HashSet<TopicId> own = [.. queues.Where(row => IsOwn(services, row, link)).Select(row => row.Partition.Topic)];
        if (own.Count > 0)
        {
            // A queue that has stopped following gets no offsets either. The start of a group does not matter to a copied queue.
            return own.IsSupersetOf(mirrors) || different.FirstOrDefault(name => name != QueueRules.StartName) is not { } name
                ? null
                : $"It has a queue of its own here, with another {name}. Set the same values in both clusters.";
        }
        try
        {
            Dictionary<string, string?> changes = QueueDefaults.RowNames.ToDictionary(name => name, name => rows.GetValueOrDefault(name));
            await services.Cluster.ChangeGroupSettingsAsync(group, changes, ct);
            return null;
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.InvalidConfig)
        {
            return e.Message;
        }
    }

    // After a forced promotion, a queue with unknown settings at least delivers no aborted records, and writes dead letters.
    private static Dictionary<string, string> WithServerDefaults(GroupSettings settings, string group) =>
        new(settings.Of(group)) { [QueueDefaults.MarkName] = QueueDefaults.ServerMark };

    private static string? LinkOf(LinkServices services, TopicId topic) =>
        services.Book.FindMirror(topic) is { Phase: not MirrorPhase.Promoted } mirror ? mirror.Link : null;

    // A failback leaves a branch with the former queues. Its cleanup is paused, and nobody works on it.
    private static bool IsOwn(LinkServices services, QueueRow row, string link) =>
        LinkOf(services, row.Partition.Topic) is { } other
            ? !row.IsCopied || !other.Equals(link, StringComparison.OrdinalIgnoreCase)
            : services.Catalog.Find(row.Partition.Topic) is not { Config.IsCleanupPaused: true };
}
