using StreamHouse.Broker.Async;
using StreamHouse.Broker.Groups;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Broker.Topics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Recovery;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirroring.Mirrors;

/// <summary>
/// Resets and failbacks. A topic with records that its source lacks is kept as a branch, and a new mirror takes its name. Truncating it would be wrong,
/// because compaction may have removed values in favour of those records. Thread-safe.
/// </summary>
internal sealed class MirrorRestarts(
    LinkServices services, TopicAdmin topics, MirrorFactory factory, IPartitions partitions, MirrorViews views, IRecovery? recovery)
{
    /// <summary>Follows the topic's name in the name of a branch. A number may follow it.</summary>
    private const string BranchSuffix = ".diverged";

    private const int BaseNameLengthMax = 230;
    private static readonly TimeSpan SealWaitMax = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan SealPause = TimeSpan.FromMilliseconds(50);

    private enum Restart
    {
        Reset,
        Failback,
        FailbackToStart,
        InPlace,
    }

    private AgentGroupStore Groups => new(services.Metadata, services.AgentGroup);

    /// <summary>Returns the topic after which a branch is named. Null if no branch has such a name.</summary>
    public static string? FindStem(string branch)
    {
        int at = branch.LastIndexOf(BranchSuffix, StringComparison.Ordinal);
        ReadOnlySpan<char> number = at < 0 ? default : branch.AsSpan(at + BranchSuffix.Length);
        return at > 0 && (number.IsEmpty || (number is ['-', _, ..] && !number[1..].ContainsAnyExceptInRange('0', '9'))) ? branch[..at] : null;
    }

    /// <summary>Returns the name of the branch, and warnings about the groups.</summary>
    public async Task<(string Branch, string[] Warnings)> ResetAsync(
        TopicDescription topic, StoredMirror mirror, Func<TopicDescription, Task> prepare, CancellationToken ct)
    {
        IRemoteLog remote = services.RequireLink(mirror.Link).Remote;
        MirrorSource source = await MirrorSource.ReadAsync(
            remote, mirror.Source, ct, ifMissing: " The mirror may have the only copy. To keep it, run 'streamctl mirror promote --force'.");
        source.RequireAllPartitions();
        source = source with { IsFromCopy = ServerStarts.Contradicts(source.Settings?.GetValueOrDefault(LinkFacts.Starts), mirror.SourceStart) };
        MirrorRequest request = new(mirror.Link) { Groups = mirror.Groups, CopiesAcls = mirror.CopiesAcls, BytesPerSecond = mirror.BytesPerSecond };
        await RefuseReadersAsync(topic, ct);

        // In another history, an offset can stand for any record. Only the log start skips none.
        bool isOther = mirror.Divergence is not null || HistoryCheck.Compare(mirror, source.ClusterId, source.Topic.Id, out _) is not null;
        HashSet<int> diverged =
        [
            .. (await views.DescribeAsync([mirror], ct)).SelectMany(m => m.Partitions)
                .Where(p => p.State == Client.MirroringState.Diverged).Select(p => p.Partition),

            // A mirror that is paused or has stopped does not notice a restore at its source.
            .. isOther ? [] : await FindDivergedAsync(topic.Id, remote, source, ct),
        ];
        List<KeptOffsets> kept =
        [
            .. (await source.ReadStartsAsync(remote, ct)).Select(
                (start, p) => new KeptOffsets(p, start, isOther || diverged.Contains(p) ? start : long.MaxValue)),
        ];
        string[] warnings = await DescribeMovesAsync(topic.Id, kept, Restart.Reset, ct);
        return (await ReplaceAsync(topic, request, source, kept, prepare, ct), warnings);
    }

    /// <summary>Returns the name of the branch, or null, the offsets that only the branch has, and warnings about the groups.</summary>
    public async Task<(string? Branch, long Stray, string[] Warnings)> FailBackAsync(
        TopicDescription topic, MirrorRequest request, Func<TopicDescription, Task> prepare, CancellationToken ct)
    {
        IRemoteLog remote = services.RequireLink(request.Link).Remote;
        MirrorSource source = await MirrorSource.ReadAsync(remote, request.Source ?? topic.Name, ct);
        if (FindObstacle(topic, source) is { } obstacle)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, obstacle);
        }
        source.RequireAllPartitions();
        Dictionary<long, long[]> promoted = FactText.ReadRows(source.Settings!, LinkFacts.PromotedOffsets, columns: 3);
        Dictionary<int, long> final = await SealAsync(topic, ct);
        await RefuseReadersAsync(topic, ct);
        string? copiedStart = source.Settings!.GetValueOrDefault(LinkFacts.PromotedStart);
        source = source with
        {
            IsFromCopy = ServerStarts.Contradicts(await services.ReadStartsAsync(ct), copiedStart)
                || await HasOtherEpochAsync(topic, final, promoted, ct),

            // A snapshot of running servers has all their starts, and can repeat their epochs. But a takeover is stored after the last record.
            NeedsRecords = !SealClaims.IsTakenOver(topic.Config, source.Topic.Id.ToString("D")),
        };
        long[] starts = await source.ReadStartsAsync(remote, ct);

        // In place, the log starts would follow the source, and delete the last copy of records that a paused cleanup protects.
        IReadOnlyList<PartitionStatus> logs = [.. (await partitions.ReadAsync(topic.Id, ct)).Select(log => log.RequireEnd(topic.Name))];
        bool hasOlder = topic.Config.IsCleanupPaused && logs.Zip(starts).Any(p => p.First.LogStartOffset < Math.Min(p.Second, p.First.HighWatermark));

        // A topic that has come back from a copy can have other records below the promotion too.
        HashSet<int> others = await FindOthersAsync(
            [.. logs.Select((log, p) => log with { HighWatermark = Math.Min(log.HighWatermark, PromotedAt(p)) })], [], remote, source, Restart.Failback, ct);
        if (!hasOlder && others.Count == 0 && await EndsAtPromotionAsync(topic, final, promoted, ct))
        {
            long promotedAtMs =
                Math.Clamp(FactText.ReadNumber(source.Settings, LinkFacts.PromotedAt) ?? 0, 0, services.Clock.GetUtcNow().ToUnixTimeMilliseconds());
            StoredMirror mirror = factory.Plan(topic.Id, request, source) with
            {
                Since = DateTimeOffset.FromUnixTimeMilliseconds(promotedAtMs),
                InheritsOffsets = true,
            };
            string[] skipping =
                await DescribeMovesAsync(topic.Id, [.. starts.Select((start, p) => new KeptOffsets(p, start, long.MaxValue))], Restart.InPlace, ct);
            await services.FollowMasksAsync(topic.Name, request.Link, source.Settings, ct);
            await topics.ApplyAsync(topic.Id, present => TurnAsync(present, mirror, final), ct);
            await services.Book.NoteChangeAsync(ct);
            return (null, 0, skipping);
        }
        long stray = final.Sum(end => Math.Max(0, end.Value - (others.Contains(end.Key) ? logs[end.Key].LogStartOffset : PromotedAt(end.Key))));
        List<int> compacted = await FindCompactedAsync(topic, final.Keys.Where(p => final[p] > PromotedAt(p)).Except(others), PromotedAt, ct);
        HashSet<int> rewound = [.. others, .. compacted];
        List<KeptOffsets> kept =
            [.. starts.Select((start, p) => new KeptOffsets(p, start, rewound.Contains(p) ? start : Math.Max(start, PromotedAt(p))))];
        string? history = Warnings.Describe(
            "All offsets of these partitions count as stray, and their groups begin at the log start. They can differ from the source below the promotion",
            [.. others.Order().Select(p => $"{p}")]);
        string? compaction = Warnings.Describe(
            "Stray records may have replaced values in these compacted partitions. Their groups and queues may start again at the log start",
            [.. compacted.Select(p => $"{p}")]);
        string[] moves = await DescribeMovesAsync(topic.Id, kept, rewound.Count > 0 ? Restart.FailbackToStart : Restart.Failback, ct);
        string[] warnings = [.. Warnings.Split(Warnings.Join([history, compaction])), .. moves];
        return (await ReplaceAsync(topic, request, source, kept, prepare, ct), stray, warnings);

        long PromotedAt(int partition) => promoted.GetValueOrDefault(partition)?[1] ?? 0;
    }

    // Compaction may have hidden common records from a group, in favour of stray ones. It may have been switched off since.
    private async Task<List<int>> FindCompactedAsync(
        TopicDescription topic, IEnumerable<int> stray, Func<int, long> promotedAt, CancellationToken ct)
    {
        if (topic.Config.CleanupPolicy.HasFlag(CleanupPolicy.Compact))
        {
            return [.. stray.Order()];
        }
        List<int> compacted = [];
        foreach (int partition in stray.Order())
        {
            CompactionState? state = await services.Metadata.ReadCompactionStateAsync(new(topic.Id, partition), stableOffset: 0, lagMs: 0, ct);
            if (state is not null && state.CompactedOffset > Math.Max(state.LogStartOffset, promotedAt(partition)))
            {
                compacted.Add(partition);
            }
        }
        return compacted;
    }

    // Names the groups whose offsets lie outside the kept ranges.
    private async Task<string[]> DescribeMovesAsync(TopicId topic, List<KeptOffsets> kept, Restart restart, CancellationToken ct)
    {
        Invariant.Check(kept.Index().All(k => k.Index == k.Item.Partition), "Each partition has one range of kept offsets.", services.Loops.Latch);
        ILookup<bool, CommittedOffset> byMove = (await Groups.FindOffsetsAsync(o => o.Partition.Topic == topic && o.Offset >= 0, ct))
            .ToLookup(o => o.Offset > (kept.ElementAtOrDefault(o.Partition.Partition)?.Max ?? -1));
        string back = restart == Restart.Reset ? "The source has another history. Unless it has offsets for them, these groups begin at its log start"
            : restart == Restart.FailbackToStart ? "These groups may have read another history. Unless the source has offsets for them, they go back"
            : "The source lacks records that these groups have read. Unless it has offsets for them, they go back to the offset of the promotion";
        string ahead = "The source has deleted records that these groups have not read. "
            + (restart == Restart.Reset ? "They go on at its log start" : "Unless it has offsets for them, they go on at its log start");
        IEnumerable<CommittedOffset> skipping = byMove[false]
            .Where(o => o.Offset < kept[o.Partition.Partition].Min && (restart != Restart.Reset || o.Origin != OffsetOrigin.Copied));
        return Warnings.Split(Warnings.Join(
            [Warnings.Describe(back, [.. byMove[true].Select(o => o.Group)]), Warnings.Describe(ahead, [.. skipping.Select(o => o.Group)])]));
    }

    private async Task<HashSet<int>> FindDivergedAsync(TopicId topic, IRemoteLog remote, MirrorSource source, CancellationToken ct)
    {
        IReadOnlyList<PartitionStatus> logs = await partitions.ReadAsync(topic, ct);
        ILookup<TopicPartition, SourceEpoch> epochs = (await services.Metadata.ReadLinkProgressAsync(topic, ct)).Epochs.ToLookup(e => e.Partition);
        HashSet<int> diverged = await source.FindCutAsync(remote, [.. logs.Select(log => (log.HighWatermark, LastEpochOf(log)))], ct);

        // A tail that no leader shows cannot be compared.
        diverged.UnionWith(logs.Where(log => log.LacksTail).Select(log => log.Partition.Partition));
        return await FindOthersAsync(logs, diverged, remote, source, Restart.Reset, ct);

        int LastEpochOf(PartitionStatus log) => epochs[log.Partition].Where(e => e.FromOffset < log.HighWatermark).Max(e => (int?)e.Epoch) ?? -1;
    }

    // Adds the partitions whose last record the source lacks. A store that comes back from a copy repeats the epochs and offsets of its lost records.
    private async Task<HashSet<int>> FindOthersAsync(
        IReadOnlyList<PartitionStatus> logs, HashSet<int> diverged, IRemoteLog remote, MirrorSource source, Restart restart, CancellationToken ct)
    {
        // A failback must count exactly, so it fails rather than guesses.
        bool needsAnswers = restart == Restart.Failback;
        long[] starts = restart == Restart.Reset ? await source.ReadStartsAsync(remote, ct) : [];
        List<(int Partition, Fingerprint Print)> records = [];
        foreach (int[] some in Enumerable.Range(0, Math.Min(logs.Count, source.Topic.Leaders.Count)).Except(diverged).Chunk(16).ToList())
        {
            foreach ((int partition, (bool isRead, Fingerprint? last)) in some.Zip(await TaskWaits.AllAsync(some.Select(FindLastAsync))))
            {
                // A marker after the last record decides about earlier ones, and two histories can differ in it alone.
                bool endsWithGap = (last?.Offset + 1 ?? logs[partition].LogStartOffset) < logs[partition].HighWatermark;

                // A source that has lost a trim can have new records at the trimmed offsets, and no record here shows that.
                bool hasLostTrim = last is null && partition < starts.Length && starts[partition] < logs[partition].LogStartOffset;
                bool isComparable = isRead && !(endsWithGap && source.IsFromCopy) && !hasLostTrim;
                diverged.UnionWith(isComparable ? [] : [partition]);
                records.AddRange(last is null ? [] : [(partition, last)]);
            }
        }
        diverged.UnionWith(await source.FindLackingAsync(remote, services.Probe, records, needsAnswers, ct));
        return diverged;

        async Task<(bool IsRead, Fingerprint? Last)> FindLastAsync(int partition)
        {
            try
            {
                TopicConfig config = services.Catalog.Find(logs[partition].Partition.Topic)?.Config ?? TopicConfig.Default;
                return (true, await services.Probe.FindLastAsync(partitions, logs[partition], config, ct));
            }
            catch (Exception e) when (e is BrokerException { Code: BrokerErrorCode.DataDamaged } || (!needsAnswers && e is BrokerException or IOException))
            {
                // A reset must also replace a copy that cannot be read. Its groups rather repeat records than skip any.
                return (false, null);
            }
        }
    }

    // A running member would commit its old position in the new history. Its group would then skip records, and no longer follow the source.
    private async Task RefuseReadersAsync(TopicDescription topic, CancellationToken ct)
    {
        if ((await Groups.ListMembersAsync(ct)).Where(g => StoredReaders.Reads(g, topic.Name)).Select(g => g.Group.Group).ToList() is [_, ..] readers)
        {
            string seal = services.Catalog.Find(topic.Id)?.Config.IsSealed == true ? " The topic is sealed meanwhile." : "";
            throw new BrokerException(
                BrokerErrorCode.GroupSubscribedToTopic,
                Follower.Shorten($"Stop the consumers of '{topic.Name}' first.{seal} These groups are active: {Warnings.List(readers)}."));
        }
    }

    private string? FindObstacle(TopicDescription topic, MirrorSource source) =>
        !source.CanSeal ? "Failback needs a StreamHouse that has promoted a mirror of this topic. Apache Kafka cannot keep the offsets."
        : !source.IsMirrorOf(topic.Id)
            ? $"'{source.Topic.Name}' at the source is no promoted mirror of this topic, or its mirror was deleted. "
                + "Run the failback in the region that had the topic first. Otherwise mirror it under another name, with 'mirror create --as'."
        : !source.Settings!.ContainsKey(LinkFacts.PromotedOffsets) ? $"'{source.Topic.Name}' at the source is still a mirror. Promote it there first."
        : services.Book.FindMirror(topic.Id)?.Generation > source.Generation
            ? "This topic was promoted after the source. Run the failback in the other region."
        : topic.Config.Merge != MergeKind.None ? "An active-active topic needs no failback."
        : null;

    private async Task<Dictionary<int, long>> SealAsync(TopicDescription topic, CancellationToken ct)
    {
        await topics.ChangeConfigAsync(topic.Id, [new TopicConfigChange(TopicConfig.SealedName, TopicConfigOperation.Set, "true")], ct);
        for (long began = services.Clock.GetTimestamp(); ; await Task.Delay(SealPause, services.Clock, ct))
        {
            Dictionary<int, long> final = await services.Metadata.ReadFinalOffsetsAsync(topic.Id, ct) ?? [];
            int missing = (services.Catalog.Find(topic.Id) ?? topic).Partitions - final.Count;
            if (missing == 0)
            {
                return final;
            }
            if (services.Clock.GetElapsedTime(began) >= SealWaitMax)
            {
                throw new BrokerException(
                    BrokerErrorCode.TimedOut,
                    $"'{topic.Name}' is sealed, but {missing} of its partitions still wait for open transactions or uploads. Run the failback again.");
            }
        }
    }

    private async Task<bool> EndsAtPromotionAsync(
        TopicDescription topic, Dictionary<int, long> final, Dictionary<long, long[]> promoted, CancellationToken ct)
    {
        Invariant.Check(final.Count > 0, "A failback compares the final offsets of a sealed topic.", services.Loops.Latch);
        return final.All(end => promoted.GetValueOrDefault(end.Key)?[1] == end.Value) && !await HasOtherEpochAsync(topic, final, promoted, ct);
    }

    // After a restore, a log can reach the offset of the promotion with other records. Its epoch there tells.
    private async Task<bool> HasOtherEpochAsync(
        TopicDescription topic, Dictionary<int, long> final, Dictionary<long, long[]> promoted, CancellationToken ct)
    {
        foreach ((int partition, long end) in final)
        {
            if (promoted.GetValueOrDefault(partition) is not [_, long offset, >= 0 and long epoch] || offset > end)
            {
                continue;
            }
            IReadOnlyList<LeaderEpochRow> epochs = await services.Metadata.ListLeaderEpochsAsync(new TopicPartition(topic.Id, partition), ct);
            if (epochs.LastOrDefault(e => e.StartOffset < offset).Epoch != epoch)
            {
                return true;
            }
        }
        return false;
    }

    private async Task<TopicDescription> TurnAsync(TopicDescription present, StoredMirror mirror, Dictionary<int, long> final) =>
        await services.Metadata.TurnIntoMirrorAsync(mirror, final, factory.DrawProducerIdBase(), CancellationToken.None)
            ? present with { Config = present.Config.Without(TopicConfig.SealedName) }
            : throw new BrokerException(BrokerErrorCode.InvalidRequest, $"'{present.Name}' has changed during the failback. Run it again.");

    private async Task<string> ReplaceAsync(
        TopicDescription topic, MirrorRequest request, MirrorSource source, List<KeptOffsets> kept, Func<TopicDescription, Task> prepare,
        CancellationToken ct)
    {
        factory.Check(topic.Name, request, source, topic);
        string stem = topic.Name[..Math.Min(topic.Name.Length, BaseNameLengthMax)] + BranchSuffix;
        string name =
            Enumerable.Range(1, int.MaxValue - 1).Select(n => n == 1 ? stem : $"{stem}-{n}").First(free => services.Catalog.Find(free) is null);
        BranchResult branch;
        try
        {
            branch = await (recovery ?? throw new BrokerException(BrokerErrorCode.InvalidRequest, "This server cannot make branches."))
                .BranchAsync(new BranchRequest(BranchKind.Branch, topic.Name, name) { Prepare = prepare }, ct);
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.TopicAlreadyExists)
        {
            throw new BrokerException(BrokerErrorCode.TimedOut, $"An earlier attempt has just made the branch '{name}'. Retry.", e);
        }
        if (branch.Incomplete.Count > 0)
        {
            throw new BrokerException(
                BrokerErrorCode.TimedOut,
                $"The branch '{name}' lacks the newest records, so '{topic.Name}' stays as it is. Delete the branch, and retry.");
        }
        await RefuseReadersAsync(topic, ct);
        await factory.CreateAsync(topic.Name, request, source, services.Catalog.Find(topic.Id) ?? topic, ct, kept);
        return name;
    }
}
