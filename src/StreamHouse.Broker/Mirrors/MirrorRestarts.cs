using StreamHouse.Broker.Following;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Topics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Recovery;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirrors;

/// <summary>
/// Resets and failbacks. A topic with records that its source lacks is kept as a branch, and a new mirror takes its name. Truncating it would be wrong,
/// because compaction may have removed values in favour of those records. Thread-safe.
/// </summary>
internal sealed class MirrorRestarts(LinkServices services, TopicAdmin topics, MirrorFactory factory, IRecovery? recovery)
{
    private const int BaseNameLengthMax = 230;
    private static readonly TimeSpan SealWaitMax = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan SealPause = TimeSpan.FromMilliseconds(50);

    /// <summary>Returns the name of the branch.</summary>
    public async Task<string> ResetAsync(TopicDescription topic, StoredMirror mirror, Func<TopicDescription, Task> prepare, CancellationToken ct)
    {
        MirrorSource source = await MirrorSource.ReadAsync(services.RequireLink(mirror.Link).Remote, mirror.Source, ct);
        MirrorRequest request = new(mirror.Link) { Groups = mirror.Groups, CopiesAcls = mirror.CopiesAcls, BytesPerSecond = mirror.BytesPerSecond };
        return await ReplaceAsync(topic, request, source, prepare, ct);
    }

    /// <summary>Returns the name of the branch, or null, and the offsets that only the branch has.</summary>
    public async Task<(string? Branch, long Stray)> FailBackAsync(
        TopicDescription topic, MirrorRequest request, Func<TopicDescription, Task> prepare, CancellationToken ct)
    {
        MirrorSource source = await MirrorSource.ReadAsync(services.RequireLink(request.Link).Remote, request.Source ?? topic.Name, ct);
        if (FindObstacle(topic, source) is { } obstacle)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, obstacle);
        }
        Dictionary<long, long[]> promoted = FactText.ReadRows(source.Settings!, LinkFacts.PromotedOffsets, columns: 3);
        Dictionary<int, long> final = await SealAsync(topic, ct);
        if (await EndsAtPromotionAsync(topic, final, promoted, ct))
        {
            long promotedAtMs =
                Math.Clamp(FactText.ReadNumber(source.Settings, LinkFacts.PromotedAt) ?? 0, 0, services.Clock.GetUtcNow().ToUnixTimeMilliseconds());
            StoredMirror mirror = factory.Plan(topic.Id, request, source) with { Since = DateTimeOffset.FromUnixTimeMilliseconds(promotedAtMs) };
            await topics.ApplyAsync(topic.Id, present => TurnAsync(present, mirror, final), ct);
            await services.Book.NoteChangeAsync(ct);
            return (null, 0);
        }
        long stray = final.Sum(end => Math.Max(0, end.Value - (promoted.GetValueOrDefault(end.Key)?[1] ?? 0)));
        return (await ReplaceAsync(topic, request, source, prepare, ct), stray);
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

    // After a restore, a log can reach the same end with other records. Its last epoch tells.
    private async Task<bool> EndsAtPromotionAsync(
        TopicDescription topic, Dictionary<int, long> final, Dictionary<long, long[]> promoted, CancellationToken ct)
    {
        foreach ((int partition, long end) in final)
        {
            if (promoted.GetValueOrDefault(partition) is not [_, long offset, long epoch] || offset != end || (epoch >= 0 && epoch
                != (await services.Metadata.ListLeaderEpochsAsync(new TopicPartition(topic.Id, partition), ct)).LastOrDefault(
                    e => e.StartOffset < end).Epoch))
            {
                return false;
            }
        }
        return true;
    }

    private async Task<TopicDescription> TurnAsync(TopicDescription present, StoredMirror mirror, Dictionary<int, long> final) =>
        await services.Metadata.TurnIntoMirrorAsync(mirror, final, factory.DrawProducerIdBase(), CancellationToken.None)
            ? present with { Config = present.Config.Without(TopicConfig.SealedName) }
            : throw new BrokerException(BrokerErrorCode.InvalidRequest, $"'{present.Name}' has changed during the failback. Run it again.");

    private async Task<string> ReplaceAsync(
        TopicDescription topic, MirrorRequest request, MirrorSource source, Func<TopicDescription, Task> prepare, CancellationToken ct)
    {
        factory.Check(topic.Name, request, source, topic);
        string stem = $"{topic.Name[..Math.Min(topic.Name.Length, BaseNameLengthMax)]}.diverged";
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
        await factory.CreateAsync(topic.Name, request, source, services.Catalog.Find(topic.Id) ?? topic, ct);
        return name;
    }
}
