using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Services.Replicas;

/// <summary>Notices that a change has lowered a replication factor. A program cannot be asked first, so its answer says so.</summary>
internal static class FactorWatch
{
    /// <summary>Makes a change of a topic's replicas, and returns its warning. Null if no factor has fallen.</summary>
    /// <param name="broker">The engine.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="partition">The only partition that changes. Null for all.</param>
    /// <param name="change">Leaves its result in the engine's view.</param>
    public static async Task<string?> RunAsync(IBroker broker, TopicDescription topic, int? partition, Func<Task> change)
    {
        IClusterView? before = await broker.Cluster.ReadAsync(isFresh: true);
        await change();
        IClusterView? after = broker.Cluster.View;
        return (partition is { } one ? [one] : Enumerable.Range(0, topic.Partitions))
            .Select(p => (Old: before?.ReplicasOf(new(topic.Id, p))?.Factor, New: after?.ReplicasOf(new(topic.Id, p))?.Factor))
            .Where(factor => factor.New < factor.Old)
            .Select(factor => $"The replication factor falls from {factor.Old} to {factor.New}."
                + (factor.New < 3 ? " One lost disk can then lose records." : ""))
            .FirstOrDefault();
    }
}
