namespace StreamHouse.Contracts.Topics;

/// <summary>One of several topics that a client wants to create.</summary>
/// <param name="Name">The name.</param>
/// <param name="Partitions">Null for the default.</param>
/// <param name="Durability">Null for the default.</param>
/// <param name="Config">The settings.</param>
/// <param name="Replicas">The choice of replicas.</param>
public sealed record WantedTopic(string Name, int? Partitions, Durability? Durability, TopicConfig Config, ReplicaRequest Replicas)
{
    /// <summary>Gets the topic when it has passed all checks, and can still refuse it with a <see cref="BrokerException"/>. It must not wait.</summary>
    public Action<TopicDescription>? Admit { get; init; }
}
