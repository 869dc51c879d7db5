using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Kafka;
using StreamHouse.Services.Security;

namespace StreamHouse.FrontEnds.Kafka.Topics;

/// <summary>
/// Validates replica assignments of topics without replicas, and moves each partition to the first assigned broker. The other brokers need no data of
/// their own, because the object store replicates it.
/// </summary>
internal static class ReplicaAssignments
{
    /// <summary>The replication factor of every topic without replicas.</summary>
    public const short ReplicationFactor = 1;

    /// <summary>
    /// Validates a replication factor. Large ones are accepted, because many tools ask for 3, and the object store gives the same safety.
    /// </summary>
    /// <param name="factor">The requested factor; -1 for the server's default.</param>
    /// <exception cref="PartRefusedException">The factor is neither -1 nor positive.</exception>
    public static void CheckFactor(short factor)
    {
        if (factor is not -1 and <= 0)
        {
            throw new PartRefusedException(
                KafkaErrorCode.InvalidReplicationFactor, $"The replication factor is {factor}; it must be 1 or more, or -1 for the server's choice.");
        }
    }

    /// <summary>Finds the agents that partitions are assigned to.</summary>
    /// <param name="broker">The broker.</param>
    /// <param name="partitions">The broker ids of each partition, in partition order.</param>
    /// <param name="nodeId">The id of this broker.</param>
    /// <returns>The agent for each partition. Null if this server runs alone, so that no partition has to move.</returns>
    /// <exception cref="PartRefusedException">A partition is assigned to no broker, or to one that does not run.</exception>
    public static IReadOnlyList<string>? FindAgents(IBroker broker, IEnumerable<int[]> partitions, int nodeId)
    {
        Dictionary<int, string> agents = broker.Cluster.View?.Nodes.ToDictionary(n => n.NodeId, n => n.AgentId) ?? new() { [nodeId] = "" };
        List<string> found = [];
        foreach (int[] brokers in partitions)
        {
            if (brokers.Length == 0 || !Array.TrueForAll(brokers, agents.ContainsKey) || brokers.Distinct().Count() < brokers.Length)
            {
                throw new PartRefusedException(
                    KafkaErrorCode.InvalidReplicaAssignment,
                    $"A partition is assigned to the brokers [{string.Join(", ", brokers.Take(10))}]. "
                    + $"Assign it to these: {string.Join(", ", agents.Keys.Order().Take(100))}.");
            }
            found.Add(agents[brokers[0]]);
        }
        return broker.Cluster.View is null ? null : found;
    }

    /// <summary>Moves partitions to agents. Completes when they lead them.</summary>
    /// <param name="changes">Makes the changes. The caller has checked the right.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="first">The first partition.</param>
    /// <param name="agents">The agents of this partition and the following ones, from <see cref="FindAgents"/>.</param>
    public static Task MoveAsync(CheckedBroker changes, TopicDescription topic, int first, IReadOnlyList<string>? agents) =>
        Task.WhenAll((agents ?? []).Select((agent, i) => changes.PlaceAsync(topic, first + i, agent, CancellationToken.None)));
}
