using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirroring.Mirrors;

/// <summary>
/// Stores the group offsets of a link, round by round. A round waits for the mirrors' records. If that takes long, later rounds pass its slow
/// mirrors with a warning, and it stays for their offsets. One caller at a time.
/// </summary>
internal sealed class OffsetRounds(LinkServices services, GroupCopier groups)
{
    private const int QuietIntervals = 3;

    // The oldest is first.
    private readonly List<Round> _pending = [];
    private volatile Dictionary<TopicId, long> _copiedAt = [];
    private volatile TopicId[] _slow = [];
    private Dictionary<TopicId, string> _unread = [];

    // Only the storing of a round shows whether the settings of its queues follow. By the next look at the status, a newer round has begun.
    private Dictionary<TopicId, string> _unreadOfStored = [];
    private string? _problem;

    /// <summary>For each running mirror with groups, when its stored offsets were read, as a timestamp. Any thread may read it.</summary>
    public IReadOnlyDictionary<TopicId, long> CopiedAt => _copiedAt;

    /// <summary>The running mirrors that the offsets of the others pass. Any thread may read it.</summary>
    public IReadOnlyList<TopicId> Slow => _slow;

    /// <summary>The number of things that it has noted about unread groups and waiting mirrors.</summary>
    public int Notes => _unread.Count + _unreadOfStored.Count + groups.Notes;

    /// <summary>Notes the link's mirrors. Null if another process is the steward.</summary>
    public void Follow(List<StoredMirror>? mirrors)
    {
        _pending.RemoveAll(_ => mirrors is null);
        HashSet<TopicId> present = [.. (mirrors ?? []).Select(static m => m.Topic)];
        _unread = _unread.Where(m => present.Contains(m.Key)).ToDictionary();
        _unreadOfStored = _unreadOfStored.Where(m => present.Contains(m.Key)).ToDictionary();
        groups.ForgetDeleted();
        _copiedAt = (mirrors ?? []).Where(m => m is { IsPaused: false, Groups.Length: > 0, Phase: not MirrorPhase.Promoted })
            .ToDictionary(m => m.Topic, m => _copiedAt.GetValueOrDefault(m.Topic, services.Clock.GetTimestamp()));
    }

    /// <summary>No mirror counts as slow because its source was away.</summary>
    public void NoteOutage() => _pending.ForEach(round => round.WaitsSince = services.Clock.GetTimestamp());

    /// <summary>Begins a round, unless an earlier one still waits.</summary>
    public async Task ReadAsync(CancellationToken ct)
    {
        if (!_pending.TrueForAll(IsOverdue))
        {
            return;
        }
        try
        {
            long readAt = services.Clock.GetTimestamp();
            OffsetSnapshot snapshot = await groups.ReadAsync(static _ => true, [.. _pending.SelectMany(round => round.Laggards)], ct);
            _pending.Add(new Round(snapshot, readAt) { WaitsSince = services.Clock.GetTimestamp() });
            (_problem, _unread) = (snapshot.Problem, snapshot.Unread);
        }
        catch (LinkException e)
        {
            _problem = Follower.Shorten($"Group offsets do not follow. {e.Message}");
        }
    }

    /// <summary>Stores each round whose mirrors have caught up.</summary>
    public async Task StoreAsync(CancellationToken ct)
    {
        foreach (Round round in _pending.ToList())
        {
            if (round.Snapshot.Offsets.Count > 0 && await groups.FindLaggardsAsync(round.Snapshot, ct) is ([_, ..] laggards, bool isUseless))
            {
                round.Laggards = laggards;
                _ = isUseless && _pending.Remove(round);
                continue;
            }
            await StoreAsync(round, ct);
        }
        _slow = [.. _pending.Where(IsOverdue).SelectMany(round => round.Laggards).Distinct()];
    }

    /// <summary>Says why the group offsets of a mirror do not follow. Null if they do.</summary>
    public string? FindProblem(TopicId mirror)
    {
        OffsetSnapshot? own = _pending.FindLast(round => round.Laggards.Contains(mirror))?.Snapshot;
        return _unread.GetValueOrDefault(mirror) ?? _problem ?? own?.Unread.GetValueOrDefault(mirror) ?? own?.Problem ?? ExplainWait(mirror)
            ?? _unreadOfStored.GetValueOrDefault(mirror);
    }

    private bool IsOverdue(Round round) => round.Laggards.Count > 0 && services.Clock.GetElapsedTime(round.WaitsSince) >= GroupCopier.Patience;

    private string? ExplainWait(TopicId mirror) => _pending.FindLast(
        round => services.Clock.GetElapsedTime(round.ReadAt) >= QuietIntervals * services.Options.SyncInterval
            && round.Snapshot.Offsets.Exists(o => o.Partition.Topic == mirror && o.Offset >= 0)) is { Laggards: [var first, ..] } && first != mirror
        ? $"Group offsets {groups.ExplainWait(first)}"
        : null;

    private async Task StoreAsync(Round round, CancellationToken ct)
    {
        OffsetSnapshot snapshot = round.Snapshot;
        Invariant.Check(
            snapshot.Offsets.TrueForAll(o => o.Offset <= snapshot.Ends[o.Partition]),
            "No copied offset exceeds its source's end.", services.Loops.Latch);
        Invariant.Check(
            snapshot.Offsets.TrueForAll(o => snapshot.Warnings.ContainsKey(o.Partition.Topic)),
            "Offsets are stored only with their mirror's warnings.", services.Loops.Latch);

        // An earlier round must not take these mirrors back.
        _pending.TakeWhile(earlier => earlier != round).ToList().ForEach(earlier => earlier.Snapshot = earlier.Snapshot.Without(snapshot));

        // A warning is stored before the offsets that it is about, and removed after those that end it.
        await WarnAsync(snapshot, hasLines: true, ct);
        await QueueSettingsCopier.StoreAsync(services, snapshot, ct);
        _unreadOfStored = snapshot.Unread;
        await (snapshot.Offsets.Count > 0 ? services.Metadata.CopyOffsetsAsync(snapshot.Offsets, ct) : Task.CompletedTask);
        await (snapshot.HasQueues ? services.FollowQueuesAsync() : Task.CompletedTask);
        await WarnAsync(snapshot, hasLines: false, ct);
        _copiedAt = _copiedAt.ToDictionary(
            m => m.Key,
            m => snapshot.Problem is null && snapshot.Warnings.ContainsKey(m.Key) && !snapshot.Unread.ContainsKey(m.Key) ? round.ReadAt : m.Value);
        _pending.Remove(round);
    }

    private async Task WarnAsync(OffsetSnapshot snapshot, bool hasLines, CancellationToken ct)
    {
        foreach ((TopicId topic, string? lines) in snapshot.Warnings.Where(w => hasLines ? w.Value is not null : w.Value is null))
        {
            await services.Book.ChangeMirrorAsync(
                topic,
                row => row.Phase == MirrorPhase.Promoted ? row
                    : PassedTopics.Change(row, hasLines ? snapshot.Passed : [], snapshot.Mended) with { GroupWarnings = lines },
                ct);
        }
    }

    private sealed class Round(OffsetSnapshot snapshot, long readAt)
    {
        public OffsetSnapshot Snapshot { get; set; } = snapshot;

        public long ReadAt => readAt;

        public long WaitsSince { get; set; }

        /// <summary>The mirrors that lacked its records at the last look.</summary>
        public List<TopicId> Laggards { get; set; } = [];
    }
}
