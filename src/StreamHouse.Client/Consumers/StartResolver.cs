using System.Globalization;
using Google.Protobuf;
using StreamHouse.Client.Async;

namespace StreamHouse.Client.Consumers;

/// <summary>
/// Looks up the start offsets. This happens before the first subscription, so that a stream that breaks at once resumes at the same offset.
/// </summary>
internal sealed class StartResolver(string topic, Admin admin, ConsumerOptions options)
{
    private const long Unstable = long.MinValue;

    // In place of an offset, the server may say where a child of a split ended when the group joined and had to wait for it.
    private const string JoinedEndPrefix = "streamhouse.joined.end=";

    // Of the first answer in a lookup. If the topic is replaced meanwhile, the older id makes the partitions start again.
    private ByteString? _topicId;

    public async Task<int> PartitionsAsync(CancellationToken ct) => (await admin.GetTopicAsync(topic, ct).OffContext()).Topic.Partitions;

    /// <returns>False if the offset of a partition is pending in a transaction. That partition has no start yet.</returns>
    /// <exception cref="StreamHouseException">An offset lookup failed.</exception>
    public async Task<bool> ResolveAsync(
        List<(PartitionCursor Cursor, int Version, ConsumerStart Start)> wanted, Action<PartitionCursor, int, long, ByteString?> resolve,
        CancellationToken ct)
    {
        bool areAll = true;
        _topicId = null;
        foreach (IGrouping<ConsumerStart, (PartitionCursor Cursor, int Version, ConsumerStart Start)> group in wanted.GroupBy(item => item.Start))
        {
            Dictionary<int, long> offsets = await FindAsync(group.Key, [.. group.Select(item => item.Cursor.Partition)], ct).OffContext();
            foreach ((PartitionCursor cursor, int version, _) in group)
            {
                if (!offsets.TryGetValue(cursor.Partition, out long offset))
                {
                    throw new StreamHouseException(
                        new TopicPartition(topic, cursor.Partition), StreamHouseErrorCode.UnknownPartition,
                        $"{topic} has no partition {cursor.Partition}.");
                }
                if (offset == Unstable)
                {
                    areAll = false;
                    continue;
                }
                resolve(cursor, version, offset, _topicId);
            }
        }
        return areAll;
    }

    private Task<Dictionary<int, long>> FindAsync(ConsumerStart start, List<int> partitions, CancellationToken ct) => start.Kind switch
    {
        ConsumerStart.StartKind.Earliest => ListAsync(OffsetSpec.Earliest, partitions, ct),
        ConsumerStart.StartKind.Latest => ListAsync(OffsetSpec.LatestStable, partitions, ct),
        ConsumerStart.StartKind.Time => AtTimeAsync(start.Value, partitions, ct),
        ConsumerStart.StartKind.Committed => CommittedAsync(partitions, start == ConsumerStart.CommittedOfAdded, ct),
        ConsumerStart.StartKind.Offset => Task.FromResult(partitions.ToDictionary(partition => partition, _ => start.Value)),
        _ => throw new InvalidOperationException($"Unknown start {start.Kind}."),
    };

    private Task<Dictionary<int, long>> ListAsync(OffsetSpec spec, List<int> partitions, CancellationToken ct) => AddAsync([], spec, partitions, ct);

    private async Task<Dictionary<int, long>> AddAsync(Dictionary<int, long> offsets, OffsetSpec spec, List<int> partitions, CancellationToken ct)
    {
        (Rpc.V1.ListOffsetsResponse answer, _) = await admin.AskOffsetsAsync(
            topic, spec with { Consistency = options.StartConsistency }, partitions, ct).OffContext();
        _topicId ??= answer.TopicId;
        foreach (Rpc.V1.PartitionOffset offset in answer.Offsets)
        {
            offsets[offset.Partition] = offset.Offset;
        }
        return offsets;
    }

    private async Task<Dictionary<int, long>> AtTimeAsync(long timestampMs, List<int> partitions, CancellationToken ct)
    {
        // Ask for the ends first. In the other order, records appended between the two questions would be skipped.
        Dictionary<int, long> offsets = await ListAsync(OffsetSpec.LatestStable, partitions, ct).OffContext();
        OffsetSpec time = OffsetSpec.At(DateTimeOffset.FromUnixTimeMilliseconds(timestampMs));
        foreach ((int partition, long offset) in await ListAsync(time, partitions, ct).OffContext())
        {
            if (offset >= 0)
            {
                offsets[partition] = offset;
            }
        }
        return offsets;
    }

    private async Task<Dictionary<int, long>> CommittedAsync(List<int> partitions, bool areAdded, CancellationToken ct)
    {
        string group = options.Group
            ?? throw new StreamHouseException(
                StreamHouseErrorCode.InvalidRequest, $"Set {nameof(ConsumerOptions)}.{nameof(ConsumerOptions.Group)} to start at committed offsets.");
        Dictionary<int, long> offsets = [];
        List<int> joined = [];
        Rpc.V1.FetchGroupOffsetsResponse answer = await admin.FetchStableOffsetsAsync(group, topic, ct).OffContext();
        _topicId ??= answer.TopicId;
        foreach (Rpc.V1.GroupOffset offset in answer.Offsets)
        {
            if (offset.Unstable || offset.Offset >= 0)
            {
                offsets[offset.Partition] = offset.Unstable ? Unstable : offset.Offset;
            }
            else if (options.OffsetReset == OffsetReset.Latest && offset.Metadata.StartsWith(JoinedEndPrefix, StringComparison.Ordinal)
                && long.TryParse(offset.Metadata.AsSpan(JoinedEndPrefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out long end))
            {
                offsets[offset.Partition] = end;
                joined.Add(offset.Partition);
            }
        }

        // An end below the log start would be out of range, and the reset would skip all that the child still has.
        foreach ((int partition, long start) in joined.Count > 0 ? await ListAsync(OffsetSpec.Earliest, joined, ct).OffContext() : [])
        {
            offsets[partition] = Math.Max(offsets[partition], start);
        }
        List<int> missing = [.. partitions.Where(partition => !offsets.ContainsKey(partition))];
        return missing.Count == 0
            ? offsets
            : options.OffsetReset switch
            {
                OffsetReset.Earliest => await AddAsync(offsets, OffsetSpec.Earliest, missing, ct).OffContext(),
                OffsetReset.Latest => await AddAsync(offsets, areAdded ? OffsetSpec.Earliest : OffsetSpec.LatestStable, missing, ct).OffContext(),
                _ => throw new StreamHouseException(
                    new TopicPartition(topic, missing[0]), StreamHouseErrorCode.OffsetOutOfRange,
                    $"Group {group} has no committed offset for {topic}/{missing[0]}."),
            };
    }
}
