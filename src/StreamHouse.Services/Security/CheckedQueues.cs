using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Services.Security;

/// <summary>The administration of queues with a caller's rights. Changes go to the audit log. See <see cref="IQueues"/>.</summary>
internal sealed class CheckedQueues(IBroker broker, Caller caller)
{
    private delegate Task<long> DeadChange(string group, TopicPartition partition, long first, long last, CancellationToken ct);

    /// <summary>The dead records that a preview has shown. A redrive or a discard refuses more. See <see cref="AgreedLoss"/>.</summary>
    public long? DeadMax { get; init; }

    /// <summary>Lists the queues that the caller may describe.</summary>
    public async Task<IReadOnlyList<QueueStatus>> ListAsync(string? group, TopicId? topic, CancellationToken ct) =>
    [
        .. (await broker.Queues.ListAsync(group, topic, ct))
            .Where(queue => caller.May(RightTo.DescribeQueue, queue.Group) && caller.May(RightTo.DescribeQueueOfTopic, queue.Topic.Name)),
    ];

    /// <summary>Kafka's request also creates a missing queue. The other protocols never do.</summary>
    public Task ResetAsync(string group, TopicDescription topic, IReadOnlyDictionary<int, long> offsets, bool mayCreate, CancellationToken ct)
    {
        caller.Demand(RightTo.UseQueue, group);
        caller.Demand(RightTo.UseQueueOfTopic, topic.Name);
        string details = $"{topic.Name}: {string.Join(", ", offsets.Select(offset => $"{offset.Key}={offset.Value}"))}";
        return caller.AuditAsync(
            caller.Describe(AuditAction.ResetQueue, group, details),
            () => mayCreate
                ? broker.Queues.ResetAsync(group, topic.Id, offsets, ct)
                : broker.Queues.ResetExistingAsync(group, topic.Id, offsets, ct));
    }

    public Task DeleteAsync(string group, TopicDescription topic, CancellationToken ct)
    {
        caller.Demand(RightTo.DeleteQueue, group);
        caller.Demand(RightTo.DeleteQueueOfTopic, topic.Name);
        return caller.AuditAsync(caller.Describe(AuditAction.DeleteQueue, group, topic.Name), () => broker.Queues.DeleteAsync(group, topic.Id, ct));
    }

    /// <summary>Describes a queue that must exist.</summary>
    public Task<QueueStatus> DescribeAsync(string group, TopicDescription topic, CancellationToken ct) =>
        RequireAsync(RightTo.DescribeQueue, group, RightTo.DescribeQueueOfTopic, topic, ct);

    /// <summary>The queue settings that are in force for a group. Empty if the caller may not see them.</summary>
    public SortedDictionary<string, string> SettingsOf(string group) => caller.May(RightTo.DescribeGroupSettings, group)
        ? new(broker.Cluster.Settings.Groups.OfQueues(group).ToDictionary(), StringComparer.Ordinal)
        : [];

    /// <summary>Resets an existing queue, or one partition, to a time in ms since 1970 or a <see cref="QueueStart"/>.</summary>
    public async Task ResetToTimeAsync(string group, TopicDescription topic, int? partition, long start, CancellationToken ct)
    {
        IReadOnlyList<QueuePartitionStatus> chosen = await ChooseAsync(group, topic, partition, namesOffsets: false, ct);
        IReadOnlyDictionary<int, long> starts = await broker.Queues.FindStartsAsync(group, topic.Id, start, ct);
        await ResetAsync(group, topic, chosen.ToDictionary(p => p.Partition, p => starts[p.Partition]), mayCreate: false, ct);
    }

    /// <summary>Resets one partition of an existing queue to an offset.</summary>
    public async Task ResetToOffsetAsync(string group, TopicDescription topic, int? partition, long offset, CancellationToken ct)
    {
        QueuePartitionStatus chosen = (await ChooseAsync(group, topic, partition, namesOffsets: true, ct))[0];
        if (offset < 0 || offset > chosen.EndOffset)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, $"The offset is {offset}. It must be from 0 to {chosen.EndOffset}.");
        }
        await ResetAsync(group, topic, new Dictionary<int, long> { [chosen.Partition] = offset }, mayCreate: false, ct);
    }

    /// <summary>Makes dead and expired records ready again. Null matches all partitions or offsets.</summary>
    public async Task<RedriveOutcome> RedriveAsync(
        string group, TopicDescription topic, int? partition, long? first, long? last, CancellationToken ct)
    {
        (long records, long before) =
            await ChangeDeadAsync(AuditAction.RedriveQueue, group, topic, new(partition, first, last), broker.Queues.RedriveAsync, ct);

        // Others may redrive or reject records meanwhile, so both counts must agree.
        long left = before > records ? Math.Min(before - records, CountDead(await ChooseAsync(group, topic, partition, namesOffsets: false, ct))) : 0;
        return new RedriveOutcome(records, left, NamesOffsets: (first ?? last) is not null);
    }

    /// <summary>Forgets dead and expired records, and returns their number. Null matches all partitions or offsets.</summary>
    public async Task<long> DiscardAsync(string group, TopicDescription topic, int? partition, long? first, long? last, CancellationToken ct) =>
        (await ChangeDeadAsync(AuditAction.DiscardDeadRecords, group, topic, new(partition, first, last), broker.Queues.DiscardAsync, ct)).Changed;

    /// <summary>Deletes a queue. A group's last queue takes the group and its queue settings along.</summary>
    public async Task RemoveAsync(string group, TopicDescription topic, CancellationToken ct)
    {
        await RequireAsync(RightTo.DeleteQueue, group, RightTo.DeleteQueueOfTopic, topic, ct);
        await caller.AuditAsync(
            caller.Describe(AuditAction.DeleteQueue, group, topic.Name), () => broker.Queues.RemoveAsync(group, topic.Id, CancellationToken.None));
    }

    private static long CountDead(IReadOnlyList<QueuePartitionStatus> partitions) => partitions.Sum(p => p.Counts.Dead + p.Counts.Expired);

    private async Task<(long Changed, long DeadBefore)> ChangeDeadAsync(
        AuditAction action, string group, TopicDescription topic, DeadChoice choice, DeadChange change, CancellationToken ct)
    {
        (int? partition, long? first, long? last) = choice;
        IReadOnlyList<QueuePartitionStatus> chosen = await ChooseAsync(group, topic, partition, (first ?? last) is not null, ct);
        if (first < 0 || last < (first ?? 0))
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, "The first offset must be 0 or more, and must not be above the last.");
        }
        AgreedLoss.Check(DeadMax, CountDead(chosen));
        string details = $"{topic.Name}{(partition is null ? "" : $"/{partition}")}{((first ?? last) is null ? "" : $": {first}..{last}")}";
        long changed = await caller.AuditAsync(caller.Describe(action, group, details), async () =>
        {
            long records = 0;
            foreach (QueuePartitionStatus part in chosen.Where(p => p.Counts.Dead + p.Counts.Rejected + p.Counts.Expired > 0))
            {
                records += await change(group, new(topic.Id, part.Partition), first ?? 0, last ?? long.MaxValue, ct);
            }
            return records;
        });
        return (changed, CountDead(chosen));
    }

    private async Task<QueueStatus> RequireAsync(Right onGroup, string group, Right onTopic, TopicDescription topic, CancellationToken ct)
    {
        caller.Demand(onGroup, group);
        caller.Demand(onTopic, topic.Name);
        return await broker.Queues.ListAsync(group, topic.Id, ct) is [var queue] ? queue : throw new BrokerException(
            BrokerErrorCode.UnknownQueue, $"Group '{AuditEvent.Shorten(group, TopicName.LengthMax)}' has no queue of topic '{topic.Name}'.");
    }

    private async Task<IReadOnlyList<QueuePartitionStatus>> ChooseAsync(
        string group, TopicDescription topic, int? partition, bool namesOffsets, CancellationToken ct)
    {
        IReadOnlyList<QueuePartitionStatus> all = (await RequireAsync(RightTo.UseQueue, group, RightTo.UseQueueOfTopic, topic, ct)).Partitions;
        return partition switch
        {
            null when namesOffsets && all.Count > 1 =>
                throw new BrokerException(BrokerErrorCode.InvalidRequest, "An offset belongs to one partition. Name the partition too."),
            null => all,
            >= 0 and int number when number < all.Count => [all[number]],
            _ => throw new BrokerException(BrokerErrorCode.UnknownPartition, $"Topic '{topic.Name}' has the partitions 0 to {all.Count - 1}."),
        };
    }

    private readonly record struct DeadChoice(int? Partition, long? First, long? Last);
}

internal readonly partial record struct AuditAction
{
    public static AuditAction ResetQueue => Named();
    public static AuditAction RedriveQueue => Named();
    public static AuditAction DeleteQueue => Named();
    public static AuditAction DiscardDeadRecords => Named();
}
