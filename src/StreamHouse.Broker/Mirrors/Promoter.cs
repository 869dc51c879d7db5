using StreamHouse.Broker.Async;
using StreamHouse.Broker.Following;
using StreamHouse.Broker.Links;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Topics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirrors;

/// <summary>
/// Carries out the planned promotions of a link, and their cancellations. Each step begins with the stored rows, so another process can go on after
/// a crash. One caller at a time.
/// </summary>
internal sealed class Promoter(
    LinkServices services, IRemoteLog remote, TopicAdmin topics, GroupCopier groups, MirrorViews views, IPartitions partitions)
{
    private const int TopicsAtOnce = 16;
    private const int NamedPartitionsMax = 10;

    private readonly Lock _lock = new();
    private readonly Dictionary<(TopicId, int Attempt), (IReadOnlyList<long> Ends, long Since)> _standing = [];
    private (OffsetSnapshot Offsets, List<StoredMirror> For)? _pending;

    /// <summary>Takes the next step for each promotion.</summary>
    public async Task StepAsync(List<StoredMirror> mirrors, CancellationToken ct)
    {
        List<StoredMirror> ready = [];
        foreach (StoredMirror[] some in mirrors.Where(m => m.Phase is MirrorPhase.Sealing or MirrorPhase.Unsealing).Chunk(TopicsAtOnce))
        {
            ready.AddRange((await TaskWaits.AllAsync(some.Select(m => AdvanceAsync(m, ct)))).OfType<StoredMirror>());
        }
        if (_pending?.For.TrueForAll(m => ready.Exists(r => IsSame(r, m))) != true)
        {
            _pending = null;
        }
        if (ready.Count > 0)
        {
            (string? waiting, Dictionary<TopicId, string> unread) = await FinishAsync(ready, ct);
            await TaskWaits.AllAsync(ready.Select(m => NoteAsync(m, unread.GetValueOrDefault(m.Topic) ?? waiting, ct)));
        }
    }

    private static bool IsSame(StoredMirror row, StoredMirror began) =>
        (row.Topic, row.Phase, row.Attempt) == (began.Topic, began.Phase, began.Attempt);

    private static string Name(List<int> partitions) => (partitions.Count == 1 ? "partition " : "partitions ")
        + string.Join(", ", partitions.Take(
            NamedPartitionsMax)) + (partitions.Count > NamedPartitionsMax ? $" and {partitions.Count - NamedPartitionsMax} more" : "");

    private Task<bool> NoteAsync(StoredMirror mirror, string? waiting, CancellationToken ct) =>
        ChangeAsync(mirror, row => row with { Waiting = waiting is null ? null : Follower.Shorten(waiting) }, ct);

    private async Task<bool> ChangeAsync(
        StoredMirror began, Func<StoredMirror, StoredMirror> change, CancellationToken ct, IReadOnlyList<CopiedOffset>? offsets = null)
    {
        await services.Book.ChangeMirrorAsync(began.Topic, row => IsSame(row, began) ? change(row) : row, ct, offsets);
        return services.Book.FindMirror(began.Topic) is { } present && IsSame(present, began);
    }

    // Returns the mirror if it has all records that the source will ever have.
    private async Task<StoredMirror?> AdvanceAsync(StoredMirror mirror, CancellationToken ct)
    {
        string? waiting;
        try
        {
            if (mirror.Phase == MirrorPhase.Unsealing)
            {
                await remote.ChangeSettingAsync(mirror.Source, TopicConfig.SealedName, value: null, ct);
                await ChangeAsync(mirror, static row => row with { Phase = MirrorPhase.Following, OwnsSeal = false, Waiting = null }, ct);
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
        MirrorSource source = await MirrorSource.ReadAsync(remote, mirror.Source, ct);
        if (HistoryCheck.Compare(mirror, source.ClusterId, source.Topic.Id, out _) is { } other)
        {
            return other;
        }
        await SourceSplits.FollowAsync(services, topics, mirror.Topic, source.Settings, ct);
        await topics.FollowConfigAsync(mirror.Topic, source.Settings, ct);
        (IReadOnlyList<long>? ends, string? obstacle) =
            source.CanSeal ? await SealAsync(mirror, source, ct) : await AwaitStandstillAsync(mirror, source, ct);
        if (ends is null)
        {
            return obstacle;
        }
        IReadOnlyList<PartitionStatus> logs = await partitions.ReadAsync(mirror.Topic, ct);
        List<int> lacking = [.. Enumerable.Range(0, Math.Max(ends.Count, logs.Count)).Where(p => p >= logs.Count || p >= ends.Count
            || logs[p].HighWatermark != ends[p])];
        MirrorStatus? status = (await views.DescribeAsync([mirror], ct)).FirstOrDefault();
        return status is null || Follower.IsStop(status.State) ? status?.Problem ?? "The mirror has stopped."
            : lacking.Count > 0 ? $"The mirror lacks the last records of {Name(lacking)}. {ReportViews.ProblemOf(status.Partitions)}".TrimEnd()
            : status.Partitions.Any(p => p.State != MirrorState.Copying)
                ? $"The mirror has not compared its history with the source yet. {ReportViews.ProblemOf(status.Partitions)}".TrimEnd()
            : null;
    }

    // Only a final offset proves the seal. A leader that has not heard of it yet still acknowledges records.
    private async Task<(IReadOnlyList<long>?, string?)> SealAsync(StoredMirror mirror, MirrorSource source, CancellationToken ct)
    {
        IReadOnlyDictionary<string, string> facts = source.Settings!;
        if (facts.ContainsKey(LinkFacts.MirrorOf) && !facts.ContainsKey(LinkFacts.PromotedOffsets))
        {
            return (null, "The source is a mirror itself, so it cannot be sealed. Promote it first, or force this promotion.");
        }
        if (facts.GetValueOrDefault(TopicConfig.MergeName, "none") != "none")
        {
            return (null, "The source is an active-active topic, so it cannot be sealed. Force this promotion.");
        }
        if (facts[TopicConfig.SealedName] != "true")
        {
            // The source's producers would stop for a promotion that cannot end.
            if (mirror.SyncProblem is { } problem)
            {
                return (null, $"The source is not sealed yet. {problem}");
            }
            if (await ChangeAsync(mirror, static row => row with { OwnsSeal = true }, ct))
            {
                await remote.ChangeSettingAsync(mirror.Source, TopicConfig.SealedName, "true", ct);
            }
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
            _pending ??= (await groups.ReadAsync(m => ready.Exists(r => r.Topic == m.Topic), ct), ready);
        }
        catch (LinkException e)
        {
            return ($"The last group offsets cannot be read. {e.Message}", []);
        }
        (OffsetSnapshot snapshot, List<StoredMirror> promoted) = _pending.Value;
        if (await groups.FindLaggardAsync(snapshot, ct) is { } laggard)
        {
            _pending = laggard.IsUseless ? null : _pending;
            return ($"The last group offsets wait until the mirror '{laggard.Topic}' has caught up. It may have the output of those groups.", []);
        }
        ILookup<TopicId, CopiedOffset> offsets = snapshot.Offsets.ToLookup(o => o.Partition.Topic);
        DateTimeOffset now = services.Clock.GetUtcNow();
        _pending = null;
        await TaskWaits.AllAsync(promoted.Where(m => !snapshot.Unread.ContainsKey(m.Topic)).Select(
            m => ChangeAsync(m, row => row with { Phase = MirrorPhase.Promoted, PromotedAt = now, Waiting = null }, ct, [.. offsets[m.Topic]])));
        return (null, snapshot.Unread);
    }
}
