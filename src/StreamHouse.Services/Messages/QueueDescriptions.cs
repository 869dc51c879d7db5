using StreamHouse.Contracts.Queues;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Services.Messages;

/// <summary>Converts the state of a queue to its gRPC message.</summary>
internal static class QueueDescriptions
{
    public static QueueDescription Of(QueueStatus queue, IDictionary<string, string> settings) => new()
    {
        Topic = queue.Topic.Name,
        Group = queue.Group,
        Counts = Of(queue.Counts),
        Partitions = { queue.Partitions.Select(Of) },
        Settings = { settings },
        Warnings = { queue.Warnings },
    };

    private static QueueDescription.Types.PartitionEntry Of(QueuePartitionStatus p) =>
        new() { Partition = p.Partition, StartOffset = p.StartOffset, EndOffset = p.EndOffset, Counts = Of(p.Counts) };

    private static QueueDescription.Types.RecordCounts Of(QueueCounts c) =>
        new() { Ready = c.Ready, Held = c.Held, Waiting = c.Waiting, Rejected = c.Rejected, Dead = c.Dead, Expired = c.Expired };
}
