using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Client;
using StreamHouse.Contracts.Topics;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Broker.Mirroring.Mirrors;

/// <summary>Describes mirrors from the stored reports, and from the fresher ones of this process. Thread-safe.</summary>
internal sealed class MirrorViews(LinkServices services, Copiers copiers)
{
    /// <summary>Describes those of the mirrors whose topics this process serves.</summary>
    public async Task<List<MirrorInfo>> DescribeAsync(IReadOnlyList<StoredMirror> mirrors, CancellationToken ct)
    {
        if (mirrors.Count == 0)
        {
            return [];
        }
        LinkProgress stored = await services.Metadata.ReadLinkProgressAsync(mirrors is [{ } only] ? only.Topic : null, ct);
        DateTimeOffset now = services.Clock.GetUtcNow();
        ILookup<TopicPartition, LinkReport> reports = copiers.All.Where(c => !c.IsEnded).Select(c => c.Report with { ReportedAt = now })
            .Concat(ReportViews.OnOwnClock(stored.Reports, services.Clock)).ToLookup(r => r.Lease.Partition);
        Dictionary<TopicPartition, PromotedPartition> promoted = stored.Promotions.ToDictionary(p => p.Partition);
        ILookup<TopicId, QueueRow> queues = (await services.ListQueuesAsync(ct)).Where(row => row.IsCopied).ToLookup(row => row.Partition.Topic);
        return [.. mirrors.Select(Describe).OfType<MirrorInfo>().OrderBy(m => m.Topic, StringComparer.Ordinal)];

        MirrorInfo? Describe(StoredMirror mirror) => services.Catalog.Find(mirror.Topic) is not { } topic ? null : Summarize(
            mirror, topic, queues[topic.Id],
            [
                .. Enumerable.Range(0, mirror.PromotedPartitions > 0 ? mirror.PromotedPartitions : topic.Partitions)
                    .Select(p => new TopicPartition(topic.Id, p))
                    .Select(p => Show(mirror, p, reports[p].FirstOrDefault(), promoted.GetValueOrDefault(p), now)),

                // All records of a partition that only the former source has are stray.
                .. (mirror is { IsRetired: false, PromotedPartitions: > 0, SourceEnds: { } ends } ? ends : []).Index().Skip(mirror.PromotedPartitions)
                    .Select(end => ReportViews.Of(end.Index, MirroringState.Promoted, 0, end.Item)),
            ]);
    }

    private static MirrorInfo Summarize(
        StoredMirror mirror, TopicDescription topic, IEnumerable<QueueRow> queues, List<MirrorPartitionInfo> partitions)
    {
        MirroringState worst = ReportViews.Worst(partitions).State;
        bool isPromoting = mirror.Phase == MirrorPhase.Sealing && !Follower.IsStop(worst);
        string? problem = mirror.Phase switch
        {
            MirrorPhase.Promoted => worst == MirroringState.Promoted ? null : "The leaders of this cluster upload the last copies.",
            _ when Follower.IsStop(worst) => ReportViews.ProblemOf(partitions),
            MirrorPhase.Sealing => mirror.Waiting,
            MirrorPhase.Unsealing => $"The source may still be sealed. {mirror.Waiting}".TrimEnd(),
            _ => mirror.IsPaused ? null : ReportViews.ProblemOf(partitions) ?? mirror.SyncProblem,
        };
        return new MirrorInfo(topic.Name, mirror.Link, mirror.Source, isPromoting ? MirroringState.Promoting : worst, problem)
        {
            Groups = mirror.Groups, CopiesAcls = mirror.CopiesAcls, BytesPerSecond = mirror.BytesPerSecond, IsForced = mirror.IsForced,
            IsPromoting = mirror.Phase == MirrorPhase.Sealing,
            Warnings = [.. Warnings.Split(mirror.RecordWarnings), .. Warnings.Split(mirror.GroupWarnings), .. Warnings.OfQueues(queues, partitions)],
            LagOffsets = partitions.Sum(static p => p.LagOffsets),
            Lag = partitions.Max(static p => p.Lag),
            StrayOffsets = partitions.Sum(static p => p.StrayOffsets),
            PartitionCount = partitions.Count,
            Partitions = partitions,
        };
    }

    private MirrorPartitionInfo Show(
        StoredMirror mirror, TopicPartition partition, LinkReport? report, PromotedPartition? promoted, DateTimeOffset now)
    {
        if (promoted is not null)
        {
            long seen = mirror.IsRetired ? promoted.Offset
                : partition.Partition < mirror.SourceEnds?.Count ? mirror.SourceEnds[partition.Partition]
                : mirror.IsForced ? Math.Max(promoted.SourceOffset, report?.SourceOffset ?? -1)
                : promoted.Offset;
            return ReportViews.Of(partition.Partition, MirroringState.Promoted, promoted.Offset, seen);
        }
        report ??= new LinkReport(new HeldLease(partition, 0), mirror.Link, MirroringState.Starting, 0, -1, mirror.Since, now, null);
        MirrorPartitionInfo shown = ReportViews.Show(report, now, services.Options.SyncInterval);
        return mirror.Phase == MirrorPhase.Promoted ? shown with { State = MirroringState.Promoting, Problem = null }
            : !mirror.IsPaused || Follower.IsStop(shown.State) ? shown
            : shown with { State = MirroringState.Paused, Problem = null };
    }
}
