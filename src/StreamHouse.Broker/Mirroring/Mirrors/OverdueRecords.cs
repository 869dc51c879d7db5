using StreamHouse.Broker.Groups;
using StreamHouse.Broker.Lifecycle;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirroring.Mirrors;

/// <summary>
/// Counts the records of a mirror that are beyond its retention. Kafka deletes whole segments, so it still serves them. Here they would expire right
/// after the promotion. Thread-safe.
/// </summary>
internal sealed class OverdueRecords(LinkServices services, IPartitions partitions)
{
    private const int SegmentPageRows = 1000;
    private const long NoTimestamp = -1;
    private static readonly TimeSpan CountWaitMax = TimeSpan.FromSeconds(10);

    /// <summary>Returns the warning of a promotion, and whether retention must keep unread records.</summary>
    /// <param name="topic">The mirror.</param>
    /// <param name="last">The offsets that the promotion stores.</param>
    /// <param name="ct">Cancels the call.</param>
    public async Task<(string? Warning, bool KeepsUnread)> JudgeAsync(TopicId topic, IEnumerable<CopiedOffset> last, CancellationToken ct)
    {
        const string Kept = "Retention keeps the copied records that a group has not read.";
        using CancellationTokenSource limit = new(CountWaitMax, services.Clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, ct);
        try
        {
            (long overdue, long unread, List<string> groups) = await CountAsync(topic, last, either.Token);
            string found = $"{overdue} records are beyond the topic's retention, although the source has kept them.";
            return overdue == 0 ? (null, false)
                : unread == 0 ? ($"{found} Retention deletes them now. No group has any of them left to read.", false)
                : ($"{found} {Kept} It deletes the others now. These groups have {unread} of them left: {Warnings.List(groups)}.", true);
        }
        catch (Exception e) when (e is BrokerException or IOException || (e is OperationCanceledException && !ct.IsCancellationRequested))
        {
            // A promotion must not wait for a store that is away.
            return ($"The records beyond the topic's retention could not be counted. {Kept}", true);
        }
    }

    /// <summary>Refuses to end the link of a promoted topic while only that keeps unread records.</summary>
    public async Task RequireReadAsync(StoredMirror mirror, CancellationToken ct)
    {
        if (mirror.KeepsUnread
            && (await UnreadRecords.FindAsync(services.Metadata, services.ListQueuesAsync, ct)).Keys.Any(p => p.Topic == mirror.Topic)
            && await CountAsync(mirror.Topic, [], ct) is (_, > 0 and var unread, var groups))
        {
            throw new BrokerException(
                BrokerErrorCode.InvalidRequest,
                $"Without the mirror, retention would delete {unread} records that these groups have not read: {Warnings.List(groups)}. "
                + "Let them read, or raise the retention. To accept the loss, run 'streamctl group reset-offsets' or 'streamctl topic trim' first.");
        }
    }

    private async Task<(long Overdue, long Unread, List<string> Groups)> CountAsync(TopicId id, IEnumerable<CopiedOffset> last, CancellationToken ct)
    {
        List<(PartitionStatus Log, long End)> expired = [];
        if (services.Catalog.Find(id)?.Config is { IsCleanupPaused: false } config)
        {
            foreach (PartitionStatus log in (await partitions.ReadAsync(id, ct)).Where(log => log.LogStartOffset < log.HighWatermark))
            {
                expired.Add((log, await FindExpiredEndAsync(log, config, ct)));
            }
        }
        Invariant.Check(expired.TrueForAll(p => p.End >= p.Log.LogStartOffset), "Retention moves no log start back.", services.Loops.Latch);
        if (expired.Sum(p => p.End - p.Log.LogStartOffset) is not (> 0 and var overdue))
        {
            return (0, 0, []);
        }
        int prefix = AgentGroupStore.PrefixOf(services.AgentGroup).Length;
        ILookup<TopicPartition, (string Group, long Offset)> offsets =
            (await new AgentGroupStore(services.Metadata, services.AgentGroup).FindOffsetsAsync(o => o.Partition.Topic == id, ct))
            .Select(o => (o.Partition, o.Group, o.Offset))
            .Concat(last.Select(o => (o.Partition, Group: o.Group[prefix..], o.Offset)))
            .Concat((await services.ListQueuesAsync(ct)).Select(q => (q.Partition, Group: GroupName.WithoutPrefix(q.Group), Offset: q.StartOffset)))
            .Where(o => o.Partition.Topic == id && o.Offset >= 0).ToLookup(o => o.Partition, o => (o.Group, o.Offset));
        List<(int Partition, string Group, long Unread)> left =
        [
            .. expired.SelectMany(
                p => offsets[p.Log.Partition], (p, o) => (p.Log.Partition.Partition, o.Group, Unread: p.End - Math.Max(o.Offset, p.Log.LogStartOffset)))
                .Where(g => g.Unread > 0),
        ];
        return (overdue, left.GroupBy(g => g.Partition).Sum(p => p.Max(g => g.Unread)), left.ConvertAll(g => g.Group));
    }

    // Returns the log start that retention would choose.
    private async Task<long> FindExpiredEndAsync(PartitionStatus log, TopicConfig config, CancellationToken ct)
    {
        // The tail is too young to expire, but its size counts as soon as it is uploaded.
        TopicConfig limits = RetentionPolicy.BytesMax(config) < 0 ? config
            : config.With("retention.bytes", FactText.Of(Math.Max(0, config.RetentionBytes - log.TailBytes)));
        DateTimeOffset now = services.Clock.GetUtcNow();
        List<SegmentRow> segments = await ListSegmentsAsync(log, config, now, ct);
        long end = RetentionPolicy.LogStart(segments, limits, now, log.LogStartOffset, log.HighWatermark);

        // A gap has nothing to lose. An aborted transaction leaves one.
        bool hasRecords = end > log.LogStartOffset && await partitions.FindTimeAsync(log, NoTimestamp, ct) is >= 0 and var first && first < end;
        return hasRecords ? end : log.LogStartOffset;
    }

    // A limit of the size needs all slices, and one of the age only the expired ones.
    private async Task<List<SegmentRow>> ListSegmentsAsync(PartitionStatus log, TopicConfig config, DateTimeOffset now, CancellationToken ct)
    {
        List<SegmentRow> segments = [];
        IReadOnlyList<SegmentRow> page;
        do
        {
            long from = segments is [.., var newest] ? newest.EndOffset : log.LogStartOffset;
            page = await partitions.ListSegmentsAsync(log.Partition, from, SegmentPageRows, ct);
            segments.AddRange(page);
        }
        while (page.Count == SegmentPageRows && (RetentionPolicy.BytesMax(config) >= 0 || RetentionPolicy.IsExpired(page[^1], config, now)));
        return segments;
    }
}
