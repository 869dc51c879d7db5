using StreamHouse.Contracts;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Services.Security;

/// <summary>The administration of queues with a caller's rights. Changes go to the audit log. See <see cref="IQueues"/>.</summary>
internal sealed class CheckedQueues(IBroker broker, Caller caller)
{
    /// <summary>Lists the queues that the caller may describe.</summary>
    public async Task<IReadOnlyList<QueueStatus>> ListAsync(string? group, TopicId? topic, CancellationToken ct) =>
    [
        .. (await broker.Queues.ListAsync(group, topic, ct))
            .Where(queue => caller.May(RightTo.DescribeQueue, queue.Group) && caller.May(RightTo.DescribeQueueOfTopic, queue.Topic.Name)),
    ];

    public Task ResetAsync(string group, TopicDescription topic, IReadOnlyDictionary<int, long> offsets, CancellationToken ct)
    {
        caller.Demand(RightTo.UseQueue, group);
        caller.Demand(RightTo.UseQueueOfTopic, topic.Name);
        string details = $"{topic.Name}: {string.Join(", ", offsets.Select(offset => $"{offset.Key}={offset.Value}"))}";
        return caller.AuditAsync(
            caller.Describe(AuditAction.ResetQueue, group, details), () => broker.Queues.ResetAsync(group, topic.Id, offsets, ct));
    }

    public Task DeleteAsync(string group, TopicDescription topic, CancellationToken ct)
    {
        caller.Demand(RightTo.DeleteQueue, group);
        caller.Demand(RightTo.DeleteQueueOfTopic, topic.Name);
        return caller.AuditAsync(caller.Describe(AuditAction.DeleteQueue, group, topic.Name), () => broker.Queues.DeleteAsync(group, topic.Id, ct));
    }
}
