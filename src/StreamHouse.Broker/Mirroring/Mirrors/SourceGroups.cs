using System.Collections.Concurrent;
using StreamHouse.Broker.Async;
using StreamHouse.Broker.Clocks;
using StreamHouse.Broker.Groups;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirroring.Mirrors;

/// <summary>One reading of the groups that some mirrors of a link have chosen. It does not change afterwards.</summary>
internal sealed class SourceGroups
{
    private const int GroupsAtOnce = 16;
    private const int OffsetsMax = 500_000;
    private const int MetadataLengthMax = 4096;

    private readonly ILookup<string, StoredMirror> _bySource;
    private readonly Dictionary<string, Func<string, bool>> _patterns;
    private readonly ConcurrentDictionary<string, Func<string, bool>> _others = [];
    private readonly List<StoredMirror> _targets;
    private readonly HashSet<string> _queues = [];
    private readonly LinkServices _services;
    private readonly long? _stampMs;

    private SourceGroups(LinkServices services, List<StoredMirror> targets)
    {
        (_services, _targets, _bySource) = (services, targets, targets.ToLookup(m => m.Source));
        _patterns = targets.Select(m => m.Groups).Distinct().ToDictionary(p => p, NamePattern.Compile);
        _stampMs = TrustedClock.Of(services.Clock).ReadStoreStamp();
    }

    /// <summary>The offsets of the source, and -1 for each one that only this cluster has.</summary>
    public List<CopiedOffset> Offsets { get; } = [];

    /// <summary>The offsets that the mirrors had before.</summary>
    public List<CommittedOffset> Stored { get; } = [];

    /// <summary>For each group with an offset in a mirror, all its topics at the source.</summary>
    public Dictionary<string, string[]> Topics { get; } = [];

    /// <summary>The chosen groups that cannot follow, each with its reason.</summary>
    public List<(string Group, string Reason)> LeftOut { get; } = [];

    /// <summary>For each mirror that lacks the offsets of a group, why.</summary>
    public Dictionary<TopicId, string> Unread { get; } = [];

    /// <summary>Why the groups of a pattern are unknown.</summary>
    public string? Problem { get; private set; }

    /// <summary>Begins the stored name of each group.</summary>
    public string Prefix => AgentGroupStore.PrefixOf(_services.AgentGroup);

    public static async Task<SourceGroups> ReadAsync(LinkServices services, IRemoteLog remote, List<StoredMirror> targets, CancellationToken ct)
    {
        SourceGroups groups = new(services, targets);
        await (targets.Count == 0 ? Task.CompletedTask : groups.ReadAsync(remote, ct));
        return groups;
    }

    public bool Chooses(StoredMirror mirror, string group) => _patterns[mirror.Groups](group);

    /// <summary>Like <see cref="Chooses"/>, for any mirror of the link.</summary>
    public bool WouldChoose(StoredMirror mirror, string group) =>
        (_patterns.GetValueOrDefault(mirror.Groups) ?? _others.GetOrAdd(mirror.Groups, NamePattern.Compile))(group);

    private static bool IsValid(string group) => GroupName.IsValid(group) && !group.Contains('\0', StringComparison.Ordinal);

    // The positions of active-active links mean nothing in a mirror.
    private bool IsChosen(string group) =>
        !group.StartsWith(RegionOptions.GroupPrefix, StringComparison.Ordinal) && _patterns.Values.Any(chooses => chooses(group));

    private async Task ReadAsync(IRemoteLog remote, CancellationToken ct)
    {
        Dictionary<TopicId, StoredMirror> byTopic = _targets.ToDictionary(m => m.Topic);
        Stored.AddRange(
            await new AgentGroupStore(_services.Metadata, _services.AgentGroup).FindOffsetsAsync(o => byTopic.ContainsKey(o.Partition.Topic), ct));
        ILookup<string, TopicPartition> stored = Stored.Where(o => Chooses(byTopic[o.Partition.Topic], o.Group))
            .ToLookup(o => o.Group, o => o.Partition);
        HashSet<string> copied = [.. Stored.Where(o => o.Origin == OffsetOrigin.Copied).Select(o => o.Group)];
        (HashSet<string> listed, List<RemotePartition>? asked) = await ListAsync(remote, ct);
        int failures = 0;

        // A list can hide a group. So a copy is deleted only after the source has said that the group has no offset.
        foreach (string[] some in listed.Union(stored.Select(g => g.Key).Where(IsChosen)).Order(StringComparer.Ordinal).Chunk(GroupsAtOnce))
        {
            foreach ((string group, IReadOnlyList<RemoteCommit>? commits, string failure) in await TaskWaits.AllAsync(some.Select(TryReadAsync)))
            {
                if (commits is not null)
                {
                    Add(group, commits, stored[group]);
                }
                else if (failure.Length == 0)
                {
                    LeftOut.Add((group, "a share group"));
                }
                else if (listed.Contains(group))
                {
                    // So many failures are the source's, and each can take a timeout.
                    _targets.FindAll(m => Chooses(m, group))
                        .ForEach(++failures < GroupsAtOnce ? m => Unread.TryAdd(m.Topic, failure) : throw new LinkException(failure));
                }
                else if (copied.Contains(group))
                {
                    LeftOut.Add((group, "the source no longer shows it"));
                }
            }
            if (Offsets.Count > OffsetsMax)
            {
                throw new LinkException($"The link's groups have more than {OffsetsMax} offsets. Give its mirrors a narrower pattern for groups.");
            }
        }

        async Task<(string, IReadOnlyList<RemoteCommit>?, string)> TryReadAsync(string group)
        {
            try
            {
                return !_queues.Contains(group) ? (group, await remote.ReadCommitsAsync(group, asked, ct), "")
                    : (group, await remote.ReadQueueStartsAsync(group, ct), "");
            }
            catch (LinkException e)
            {
                return (group, null, Follower.Shorten($"The offsets of the group '{group}' cannot be read. {e.Message}"));
            }
        }
    }

    // A source that cannot list its groups may not list a group's partitions either, so it is asked for each.
    private async Task<(HashSet<string>, List<RemotePartition>?)> ListAsync(IRemoteLog remote, CancellationToken ct)
    {
        if (await remote.ListGroupsAsync(ct) is { } listed)
        {
            ILookup<bool, RemoteGroup> chosen = listed.Where(g => IsChosen(g.Name)).ToLookup(g => IsValid(g.Name));
            LeftOut.AddRange(chosen[false].Select(g => (g.Name, "an invalid name")));
            _queues.UnionWith(chosen[true].Where(g => g.IsShared).Select(g => g.Name));
            return ([.. chosen[true].Select(g => g.Name)], null);
        }
        Problem = _targets.Exists(m => NamePattern.ListNames(m.Groups) is null)
            ? "The source cannot list its groups, so their offsets do not follow. Name them instead of a pattern, as in 'billing|audit'."
            : null;
        return (
            [.. _patterns.Keys.SelectMany(p => NamePattern.ListNames(p) ?? []).Where(g => IsValid(g) && IsChosen(g))],
            [.. _targets.SelectMany(m => Enumerable.Range(0, _services.Catalog.Find(m.Topic)?.Partitions ?? 0)
                .Select(p => new RemotePartition(m.Source, p)))]);
    }

    private void Add(string group, IReadOnlyList<RemoteCommit> commits, IEnumerable<TopicPartition> stored)
    {
        HashSet<TopicPartition> found = [];
        bool dropsMetadata = false;
        foreach (RemoteCommit commit in commits.Where(c => c is { Offset: >= 0, Partition.Partition: >= 0 }))
        {
            foreach (StoredMirror mirror in _bySource[commit.Partition.Topic].Where(m => Chooses(m, group)))
            {
                bool fits = commit.Metadata is not { Length: > MetadataLengthMax };
                TopicPartition partition = new(mirror.Topic, commit.Partition.Partition);
                dropsMetadata |= !fits;
                found.Add(partition);
                Offsets.Add(new CopiedOffset(Prefix + group, partition, commit.Offset, fits ? commit.Metadata : null)
                {
                    StampMs = _stampMs,
                    IsOfQueue = _queues.Contains(group),
                });
            }
        }
        Offsets.AddRange(stored.Where(p => !found.Contains(p)).Select(p => new CopiedOffset(Prefix + group, p, -1, null)));
        LeftOut.AddRange(dropsMetadata ? [(group, "only the metadata of its offsets")] : []);
        if (found.Count > 0)
        {
            Topics[group] = [.. commits.Select(c => c.Partition.Topic).Distinct()];
        }
    }
}
