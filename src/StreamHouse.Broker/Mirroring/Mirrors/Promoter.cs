using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Broker.Topics;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirroring.Mirrors;

/// <summary>
/// Carries out the planned promotions of a link, and their cancellations. Each step begins with the stored rows, so another process can go on after
/// a crash. One caller at a time.
/// </summary>
internal sealed class Promoter(
    LinkServices services, IRemoteLog remote, TopicAdmin topics, GroupCopier groups, OffsetRounds rounds, MirrorViews views, IPartitions partitions)
{
    private const int TopicsAtOnce = 16;
    private const int NamedPartitionsMax = 10;

    private readonly SourceSeal _seal = new(services, remote);
    private readonly OverdueRecords _overdue = new(services, partitions);
    private readonly Lock _lock = new();
    private readonly Dictionary<TopicId, long> _olderAtSource = [];
    private readonly Dictionary<(TopicId, int Attempt), (IReadOnlyList<long> Ends, long Since)> _standing = [];
    private (OffsetSnapshot Offsets, List<StoredMirror> For)? _pending;

    /// <summary>The number of things that it has noted about promotions.</summary>
    public int Notes
    {
        get
        {
            lock (_lock)
            {
                return _olderAtSource.Count + _standing.Count;
            }
        }
    }

    /// <summary>Takes the next step for each promotion.</summary>
    public async Task StepAsync(List<StoredMirror> mirrors, CancellationToken ct)
    {
        List<StoredMirror> ready = [];
        foreach (StoredMirror[] some in mirrors.Where(m => m.Phase is MirrorPhase.Sealing or MirrorPhase.Unsealing).Chunk(TopicsAtOnce))
        {
            ready.AddRange((await TaskWaits.AllAsync(some.Select(m => AdvanceAsync(m, ct)))).OfType<StoredMirror>());
        }
        if (_pending?.For.TrueForAll(m => ready.Exists(r => LinkBook.IsSameAttempt(r, m))) != true)
        {
            _pending = null;
        }
        if (ready.Count > 0)
        {
            (string? waiting, Dictionary<TopicId, string> unread) = await FinishAsync(ready, ct);
            await TaskWaits.AllAsync(ready.Select(m => NoteAsync(m, unread.GetValueOrDefault(m.Topic) ?? waiting, ct)));
        }
    }

    /// <summary>Forgets what it has seen for promotions that have ended in any way.</summary>
    public void KeepOnly(List<StoredMirror> promoting)
    {
        HashSet<TopicId> topics = [.. promoting.Select(static m => m.Topic)];
        lock (_lock)
        {
            _olderAtSource.Keys.Where(topic => !topics.Contains(topic)).ToList().ForEach(topic => _olderAtSource.Remove(topic));
            _standing.Keys.Where(key => !topics.Contains(key.Item1)).ToList().ForEach(key => _standing.Remove(key));
        }
        _pending = promoting.Count == 0 ? null : _pending;
    }

    private static string Name(List<int> partitions) => (partitions.Count == 1 ? "partition " : "partitions ")
        + string.Join(", ", partitions.Take(
            NamedPartitionsMax)) + (partitions.Count > NamedPartitionsMax ? $" and {partitions.Count - NamedPartitionsMax} more" : "");

    private Task<bool> NoteAsync(StoredMirror mirror, string? waiting, CancellationToken ct) =>
        services.Book.ChangeAttemptAsync(mirror, row => row with { Waiting = waiting is null ? null : Follower.Shorten(waiting) }, ct);

    // Returns the mirror if it has all records that the source will ever have.
    private async Task<StoredMirror?> AdvanceAsync(StoredMirror mirror, CancellationToken ct)
    {
        string? waiting;
        try
        {
            if (mirror.Phase == MirrorPhase.Unsealing)
            {
                await _seal.ReleaseAsync(mirror, ct);
                await services.Book.ChangeAttemptAsync(
                    mirror, static row => row with { Phase = MirrorPhase.Following, OwnsSeal = false, HasClaim = false, Waiting = null }, ct);
                return null;
            }
            waiting = await FindObstacleAsync(mirror, ct);
        }
        catch (Exception e) when (e is LinkException or BrokerException)
        {
            waiting = e.Message;
        }
        if (waiting is not null)
        {
            await NoteAsync(mirror, waiting, ct);
        }
        return waiting is null ? mirror : null;
    }

    private async Task<string?> FindObstacleAsync(StoredMirror mirror, CancellationToken ct)
    {
        Invariant.Check(mirror.Phase == MirrorPhase.Sealing, "Only a planned promotion waits for its source.", services.Loops.Latch);
        MirrorSource source = await MirrorSource.ReadAsync(remote, mirror.Source, ct);
        if (HistoryCheck.Compare(mirror, source.ClusterId, source.Topic.Id, out _) is { } other)
        {
            return other;
        }
        await SourceSplits.FollowAsync(services, topics, mirror.Topic, source.Settings, ct);
        await topics.FollowConfigAsync(mirror.Topic, source.Settings, ct);
        await services.FollowMasksAsync(services.Catalog.Find(mirror.Topic)?.Name, mirror.Link, source.Settings, ct);

        // The source's producers would stop for a promotion that cannot end.
        if (source.CanSeal && !source.IsSealed
            && (await CompareStartsAsync(mirror, source, ct) ?? await CopySchemasAsync(mirror, ct)) is { } lack)
        {
            return lack;
        }
        (IReadOnlyList<long>? ends, string? obstacle) =
            source.CanSeal ? await SealAsync(mirror, source, ct) : await AwaitStandstillAsync(mirror, source, ct);
        if (ends is null)
        {
            return obstacle;
        }
        IReadOnlyList<PartitionStatus> logs = await partitions.ReadAsync(mirror.Topic, ct);
        List<int> lacking = [.. Enumerable.Range(0, Math.Max(ends.Count, logs.Count)).Where(p => p >= logs.Count || p >= ends.Count
            || logs[p].HighWatermark != ends[p])];
        MirrorInfo? status = (await views.DescribeAsync([mirror], ct)).FirstOrDefault();
        return status is null || Follower.IsStop(status.State) ? status?.Problem ?? "The mirror has stopped."
            : lacking.Count > 0 ? $"The mirror lacks the last records of {Name(lacking)}. {ReportViews.ProblemOf(status.Partitions)}".TrimEnd()
            : status.Partitions.Any(p => p.State != MirroringState.Copying)
                ? $"The mirror has not compared its history with the source yet. {ReportViews.ProblemOf(status.Partitions)}".TrimEnd()
            : await CompareStartsAsync(mirror, source, ct) ?? await CopySchemasAsync(mirror, ct) ?? await TakeOverAsync(mirror, source, ct);
    }

    // A schema is registered before its records are written. So a copy that follows the last record is complete.
    private async Task<string?> CopySchemasAsync(StoredMirror mirror, CancellationToken ct) =>
        services.Ports.LinkedSchemas is { } schemas ? await schemas.CatchUpAsync(mirror.Link, mirror.Source, mirror.Topic, ct) : null;

    // Retention or a trim may have run here before a failback. That is a warning, unless the source protects its records.
    private async Task<string?> CompareStartsAsync(StoredMirror mirror, MirrorSource source, CancellationToken ct)
    {
        IReadOnlyList<PartitionStatus> logs = await partitions.ReadAsync(mirror.Topic, ct);
        long older = logs.All(log => log.LogStartOffset == 0) ? 0
            : logs.Zip(await source.ReadStartsAsync(remote, ct), (log, start) => Math.Max(0, log.LogStartOffset - start)).Sum();
        lock (_lock)
        {
            _olderAtSource[mirror.Topic] = older;
        }
        return older > 0 && source.Settings?.GetValueOrDefault(TopicConfig.CleanupPausedName) == "true"
            ? $"The mirror lacks the first {older} records of its source, whose cleanup is paused. Cancel the promotion and reset the mirror, "
                + "or accept the loss with --force."
            : null;
    }

    private async Task<string?> TakeOverAsync(StoredMirror mirror, MirrorSource source, CancellationToken ct)
    {
        if (!source.CanSeal || SourceSeal.Has(mirror, source, SealStep.TakeOver))
        {
            return null;
        }
        await _seal.AskAsync(mirror, source, SealStep.TakeOver, ct);
        return "The source hands the topic over.";
    }

    // Only a final offset proves the seal. A leader that has not heard of it yet still acknowledges records.
    private async Task<(IReadOnlyList<long>?, string?)> SealAsync(StoredMirror mirror, MirrorSource source, CancellationToken ct)
    {
        IReadOnlyDictionary<string, string> facts = source.Settings!;
        if (source.IsMirror)
        {
            return (null, "The source is a mirror itself, so it cannot be sealed. Promote it first, or force this promotion.");
        }
        if (facts.GetValueOrDefault(TopicConfig.MergeName, "none") != "none")
        {
            return (null, "The source is an active-active topic, so it cannot be sealed. Force this promotion.");
        }
        if (!SourceSeal.Has(mirror, source, SealStep.Hold))
        {
            if (!source.IsSealed && (mirror.SyncProblem ?? FindSlow(mirror)) is { } problem)
            {
                return (null, $"The source is not sealed yet. {problem}");
            }
            await _seal.AskAsync(mirror, source, SealStep.Hold, ct);
            return (null, "The source seals the topic.");
        }

        // The seal stops new partitions. So their number is final only if it is read after the seal.
        Dictionary<long, long[]> final = FactText.ReadRows(facts, LinkFacts.FinalOffsets, columns: 2);
        int count = (int)Math.Clamp(
            FactText.ReadNumber(facts, LinkFacts.FinalPartitions) ?? 0, source.Topic.Leaders.Count, final.Count + 1000L + source.Topic.Leaders.Count);
        List<int> open = [.. Enumerable.Range(0, count).Where(p => !final.ContainsKey(p))];
        return open.Count > 0
            ? (null, $"The source has no final offset for {Name(open)}. A leader there waits for open transactions and for its uploads.")
            : ([.. Enumerable.Range(0, count).Select(p => final[p][1])], null);
    }

    // The last offsets pass no running mirror. A mirror has a warning if it has groups that do so now.
    private string? FindSlow(StoredMirror mirror) =>
        mirror.GroupWarnings is not null && rounds.Slow is [var first, ..] slow && !slow.Contains(mirror.Topic)
            ? $"The last group offsets {groups.ExplainWait(first)}"
            : null;

    private async Task<(IReadOnlyList<long>?, string?)> AwaitStandstillAsync(StoredMirror mirror, MirrorSource source, CancellationToken ct)
    {
        IReadOnlyList<long> ends =
            await remote.ReadEndsAsync([.. Enumerable.Range(0, source.Topic.Leaders.Count).Select(p => new RemotePartition(mirror.Source, p))], ct);
        lock (_lock)
        {
            if (!_standing.TryGetValue((mirror.Topic, mirror.Attempt), out (IReadOnlyList<long> Ends, long Since) seen)
                || !seen.Ends.SequenceEqual(ends))
            {
                _standing.Remove((mirror.Topic, mirror.Attempt - 1));
                _standing[(mirror.Topic, mirror.Attempt)] = seen = (ends, services.Clock.GetTimestamp());
            }
            TimeSpan needed = services.Options.StandstillTime;
            return services.Clock.GetElapsedTime(seen.Since) >= needed
                ? (ends, null)
                : (null, $"The source has no seal, so its ends must stand still for {needed.TotalSeconds:0.#} s. Deny writes there.");
        }
    }

    // The last group offsets are stored in the same transaction as the promotion, so no older copy can follow them.
    private async Task<(string? Waiting, Dictionary<TopicId, string> Unread)> FinishAsync(List<StoredMirror> ready, CancellationToken ct)
    {
        try
        {
            _pending ??= (await groups.ReadAsync(m => ready.Exists(r => r.Topic == m.Topic), slow: [], ct), ready);
        }
        catch (LinkException e)
        {
            return ($"The last group offsets cannot be read. {e.Message}", []);
        }
        (OffsetSnapshot snapshot, List<StoredMirror> promoted) = _pending.Value;
        if (await groups.FindLaggardsAsync(snapshot, ct) is ([var laggard, ..], bool isUseless))
        {
            _pending = isUseless ? null : _pending;
            return ($"The last group offsets {groups.ExplainWait(laggard)}", []);
        }
        ILookup<TopicId, CopiedOffset> offsets = snapshot.Offsets.ToLookup(o => o.Partition.Topic);
        _pending = null;
        await QueueSettingsCopier.StoreAsync(services, snapshot, ct);

        // The groups of a mirror that has stopped meanwhile were not read.
        foreach (StoredMirror[] some in promoted.Where(
            m => !snapshot.Unread.ContainsKey(m.Topic) && (m.Groups.Length == 0 || snapshot.Warnings.ContainsKey(m.Topic))).Chunk(TopicsAtOnce))
        {
            await TaskWaits.AllAsync(some.Select(m => PromoteAsync(m, [.. offsets[m.Topic]], WarningsOf(m), ct)));
        }
        await (snapshot.HasQueues ? services.FollowQueuesAsync() : Task.CompletedTask);
        return (null, snapshot.Unread);

        string? WarningsOf(StoredMirror mirror) => Warnings.Join(
        [
            .. Warnings.Split(snapshot.Warnings.GetValueOrDefault(mirror.Topic)),
            mirror.Groups.Length > 0 && NamePattern.ListNames(mirror.Groups) is null ? snapshot.Problem : null,
        ]);
    }

    private async Task<bool> PromoteAsync(StoredMirror mirror, List<CopiedOffset> offsets, string? groupWarnings, CancellationToken ct)
    {
        Invariant.Check(mirror.Phase == MirrorPhase.Sealing, "A planned promotion ends only after it has begun.", services.Loops.Latch);
        Invariant.Check(
            offsets.TrueForAll(o => o.Partition.Topic == mirror.Topic), "A promotion stores only the offsets of its mirror.", services.Loops.Latch);
        long older;
        lock (_lock)
        {
            Invariant.Check(_olderAtSource.Remove(mirror.Topic, out older), "A planned promotion has compared the log starts.", services.Loops.Latch);
        }
        (string? overdue, bool keepsUnread) = await _overdue.JudgeAsync(mirror.Topic, offsets, ct);
        string? trimmed = older > 0 ? $"The first {older} records of the source were deleted here before. A failback deletes them there too." : null;
        DateTimeOffset now = services.Clock.GetUtcNow();
        return await services.Book.ChangeAttemptAsync(
            mirror, row => Warn(row) with { Phase = MirrorPhase.Promoted, PromotedAt = now, Waiting = null }, ct, offsets);

        StoredMirror Warn(StoredMirror row) =>
            row with { GroupWarnings = groupWarnings, RecordWarnings = Warnings.Join([trimmed, overdue]), KeepsUnread = keepsUnread };
    }
}
