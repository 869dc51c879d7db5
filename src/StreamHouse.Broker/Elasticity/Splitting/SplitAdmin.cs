using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Groups;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Topics;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Elasticity;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Records.Partitioning;
using GroupOffset = StreamHouse.Contracts.Groups.GroupOffset;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Broker.Elasticity.Splitting;

/// <summary>Checks and begins splits. The leaders of the parents end them. Thread-safe.</summary>
internal sealed class SplitAdmin(
    IMetadataStore metadata, TopicCatalog catalog, TopicAdmin topics, IPartitions partitions, ChildJudge judge, string agentGroup,
    LateAppends late, IGroupCoordinator coordinator, QueueRows queues, int decompressedBytesMax, ILogger logger) : ISplits
{
    private readonly AgentGroupStore _groups = new(metadata, agentGroup);

    public Task<SplitPlan> SplitAsync(TopicId topic, KeyHash? partitioner, bool dryRun, CancellationToken ct) =>
        StorageFaults.TranslateAsync(() => BeginAsync(topic, parents: null, partitioner, dryRun, ct));

    public Task<SplitPlan> SplitOnceAsync(TopicDescription topic, CancellationToken ct) =>
        StorageFaults.TranslateAsync(() => BeginAsync(topic.Id, topic.Partitions, partitioner: null, dryRun: false, ct));

    public Task<IReadOnlyList<WaitingPartitionInfo>> ListWaitingAsync(string group, CancellationToken ct) =>
        StorageFaults.TranslateAsync<IReadOnlyList<WaitingPartitionInfo>>(async () =>
        {
            List<WaitingPartitionInfo> waiting = [];
            if (!GroupName.IsValidForOffsets(group) || !catalog.All.Any(static t => t.Splits is not null))
            {
                return waiting;
            }
            IReadOnlyList<GroupOffset> offsets = await _groups.FetchOffsetsAsync(group, ct);
            HashSet<TopicPartition> assigned = await ListAssignedAsync(group, ct);
            HashSet<TopicId> read = [.. offsets.Select(o => o.Partition).Concat(assigned).Select(partition => partition.Topic)];
            foreach (TopicDescription topic in catalog.All.Where(t => t.Splits is not null && read.Contains(t.Id)))
            {
                // Without a commit in a parent, only the coordinator knows whether the group has passed it.
                Dictionary<int, long> positions = ChildJudge.FindCommits(topic, offsets);
                foreach (PartitionSplit split in topic.Splits!.Children.Where(c => c.IsOpen && assigned.Contains(new(topic.Id, c.Child))))
                {
                    positions.TryAdd(split.Parent, topic.Splits.From(split.Parent)
                        .Where(c => assigned.Contains(new(topic.Id, c.Child))).Max(c => c.SplitOffset ?? 0));
                }
                waiting.AddRange((await judge.FindWaitingAsync(topic, positions, ct))
                    .Select(child => new WaitingPartitionInfo(new(topic.Name, child.Key), child.Value.Parent, child.Value.SplitOffset)));
            }
            return waiting;
        });

    public Task<AppendResult> AppendLateAsync(AppendRequest request) => late.AppendAsync(request);

    private async Task<HashSet<TopicPartition>> ListAssignedAsync(string group, CancellationToken ct)
    {
        try
        {
            GroupDescription described = await coordinator.DescribeAsync(group, ct);
            return described.ProtocolType != ConsumerProtocol.ProtocolType ? []
                : [.. described.Members.SelectMany(m => ClassicFormat.Resolve(ConsumerProtocol.ReadAssignment(m.Assignment.Span) ?? [], catalog))];
        }
        catch (BrokerException e) when (e.Code.IsRetriable())
        {
            return [];
        }
    }

    private async Task<SplitPlan> BeginAsync(TopicId topic, int? parents, KeyHash? partitioner, bool dryRun, CancellationToken ct)
    {
        await judge.ReadTopicsAsync();
        TopicDescription present = catalog.Find(topic) ?? throw new BrokerException(BrokerErrorCode.UnknownTopic, $"There is no topic {topic}.");
        Refuse(present, (parents ?? present.Partitions) == present.Partitions ? null : $"It has {present.Partitions} partitions by now.");
        Refuse(present, SplitRules.FindObstacle(present, partitioner, await topics.IsMirror(topic, ct)));
        Place(present);
        List<StoredMembers> readers = [.. (await _groups.ListMembersAsync(ct)).Where(g => !g.Group.IsShare && StoredReaders.Reads(g, present.Name))];
        Refuse(present, await FindStreamsAsync(present, readers, ct));
        Refuse(present, await FindScheduledQueueAsync(topic, ct));
        KeySample sample = await KeySample.TakeAsync(present, partitions, decompressedBytesMax, ct);
        KeyHash hash = partitioner ?? present.Splits?.Partitioner ?? Infer(present, sample);
        Refuse(present, Contradict(sample, hash));
        if (!dryRun)
        {
            string[] groups = [.. readers.Select(group => AgentGroupStore.PrefixOf(agentGroup) + group.Group.Group)];
            await topics.ChangeSplitsAsync(
                topic, _ =>
                    metadata.BeginSplitAsync(new SplitStart(topic, present.Partitions, hash, Place(present), groups), CancellationToken.None), ct);
            Log.SplitBegun(logger, present.Name, present.Partitions, 2 * present.Partitions, hash);
        }
        return new SplitPlan(present.Name, present.Partitions, hash, sample.Keys, sample.Moved(hash));
    }

    private async Task<string?> FindScheduledQueueAsync(TopicId topic, CancellationToken ct) =>
        (await queues.ListAsync(ct))
        .Any(row => row.Partition == new TopicPartition(topic, 0) && queues.RulesOf(row) is { IsOrdered: true, DelayMaxMs: > 0 })
            ? "One of its queues has both key order and schedules. A scheduled record would hold up all of a new partition. "
                + $"If it needs no schedules, set {QueueRules.DelayMaxName} to 0."
            : null;

    private static void Refuse(TopicDescription topic, string? obstacle)
    {
        if (obstacle is not null)
        {
            throw SplitRules.Refusal(topic, obstacle);
        }
    }

    // A wrong guess would refuse a part of each producer's keys for ever.
    private static KeyHash Infer(TopicDescription topic, KeySample sample) => sample.Fitting switch
    {
        [KeyHash only] => only,
        [] => topic.Config.Partitioner,
        _ when topic.Config.Overrides.ContainsKey(TopicConfig.PartitionerName) => topic.Config.Partitioner,
        _ => throw SplitRules.Refusal(
            topic,
            $"Its records do not show how the producers place keys. Name the partitioner, or set {TopicConfig.PartitionerName}: "
            + "murmur2 for Java and StreamHouse clients, crc32 for librdkafka."),
    };

    private static string? Contradict(KeySample sample, KeyHash hash) => sample.Misplaced(hash) == 0 ? null
        : $"{sample.Misplaced(hash)} of its {sample.Keys} newest keys are not where {hash.Name()} places them. " + (sample.Fitting is [KeyHash other]
            ? $"All of them fit {other.Name()}."
            : "No partitioner fits all of them. Producers may use different ones, or choose the partitions, or the partitions were raised lately.");

    private List<ReplicaSet>? Place(TopicDescription topic)
    {
        try
        {
            return topics.PlanAdded(topic, 2 * topic.Partitions, lists: null);
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.InvalidPartitions)
        {
            throw SplitRules.Refusal(topic, e.Message);
        }
    }

    // A stopped application is known by its offsets, together with its group's mark or with internal topics that begin with its id.
    // The message hides the id, which needs a right.
    private async Task<string?> FindStreamsAsync(TopicDescription topic, List<StoredMembers> readers, CancellationToken ct)
    {
        string[] internals =
        [
            .. catalog.All.Select(t => t.Name).Where(
                name => name.EndsWith("-changelog", StringComparison.Ordinal) || name.EndsWith("-repartition", StringComparison.Ordinal)),
        ];
        HashSet<string> stopped = [.. (await _groups.ListGroupsAsync(ct)).Where(StoredReaders.WasStreams).Select(group => group.Group)];
        bool isRead = readers.Exists(StoredReaders.IsStreams) || (internals.Length + stopped.Count > 0
            && (await _groups.FindOffsetsAsync(offset => offset.Partition.Topic == topic.Id, ct)).Select(offset => offset.Group).Distinct()
            .Any(id => stopped.Contains(id) || Array.Exists(internals, name => name.StartsWith($"{id}-", StringComparison.Ordinal))));
        return !isRead ? null : "Kafka Streams reads it. Its joins and its state need the present number of partitions. "
            + "If the application is gone for good, delete its group.";
    }
}
