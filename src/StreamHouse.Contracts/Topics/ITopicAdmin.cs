namespace StreamHouse.Contracts.Topics;

/// <summary>Creates, changes and deletes topics.</summary>
public interface ITopicAdmin
{
    /// <summary>The durability of topics that are created without one.</summary>
    Durability DurabilityDefault { get; }

    /// <summary>The replication factor of a topic that is created now without one, and without a durability.</summary>
    int FactorDefault => 1;

    /// <summary>
    /// Checks a new topic like <c>CreateAsync</c>, and throws the same errors, except those of the metadata store. Returns the topic that
    /// would be created, without an id or a time. Reads memory only.
    /// </summary>
    TopicDescription CheckNew(string name, int? partitions, Durability? durability, TopicConfig config);

    /// <summary>Creates a topic, which is ready for use when the task completes.</summary>
    /// <param name="name">See <see cref="TopicName"/>.</param>
    /// <param name="partitions">1 or more; null uses the server's default.</param>
    /// <param name="durability">Null uses the server's default.</param>
    /// <param name="config">See <see cref="TopicConfig.Parse"/>.</param>
    /// <param name="ct">Cancels the wait. The creation continues.</param>
    Task<TopicDescription> CreateAsync(string name, int? partitions, Durability? durability, TopicConfig config, CancellationToken ct);

    /// <summary>
    /// Deletes a topic. Its appends, waiting reads and uploads in flight fail with <see cref="BrokerErrorCode.UnknownTopic"/>.
    /// </summary>
    Task DeleteAsync(TopicId topic, CancellationToken ct);

    /// <summary>Replaces a topic's explicit settings.</summary>
    Task<TopicDescription> SetConfigAsync(TopicId topic, TopicConfig config, CancellationToken ct);

    /// <summary>Changes single settings of a topic, all of them or none. Concurrent changes do not overwrite each other.</summary>
    Task<TopicDescription> ChangeConfigAsync(TopicId topic, IReadOnlyList<TopicConfigChange> changes, CancellationToken ct);

    /// <summary>Throws if <see cref="SetConfigAsync"/> would reject the settings. It changes nothing.</summary>
    Task CheckConfigAsync(TopicId topic, TopicConfig config, CancellationToken ct) => Task.CompletedTask;

    /// <summary>Returns the replication factor in force for a requested one, or throws if it is impossible. Reads memory only.</summary>
    int CheckFactor(int factor) => factor;

    /// <summary>Throws if <c>AddPartitionsAsync</c> would reject the number. Reads memory only.</summary>
    void CheckAddedPartitions(TopicId topic, int partitions);

    /// <summary>Raises a topic's number of partitions.</summary>
    Task<TopicDescription> AddPartitionsAsync(TopicId topic, int partitions, CancellationToken ct);

    /// <summary>Creates a topic with a choice of replicas, or only checks it. Topics without replicas ignore the choice.</summary>
    /// <exception cref="BrokerException">
    /// Also <see cref="BrokerErrorCode.InvalidReplicationFactor"/> and <see cref="BrokerErrorCode.InvalidReplicaAssignment"/>.
    /// </exception>
    async Task<CreatedTopic> CreateAsync(
        string name, int? partitions, Durability? durability, TopicConfig config, ReplicaRequest replicas, bool dryRun, CancellationToken ct) =>
        new(dryRun ? CheckNew(name, partitions, durability, config) : await CreateAsync(name, partitions, durability, config, ct), Factor: null);

    /// <summary>Creates topics together, or only checks them. Each succeeds or fails alone, and its checks count the earlier ones.</summary>
    /// <returns>A task for each topic, in their order.</returns>
    IReadOnlyList<Task<CreatedTopic>> CreateAll(IReadOnlyList<WantedTopic> topics, bool dryRun, CancellationToken ct) =>
    [
        .. topics.Select(async topic =>
        {
            topic.Admit?.Invoke(CheckNew(topic.Name, topic.Partitions, topic.Durability, topic.Config));
            return await CreateAsync(topic.Name, topic.Partitions, topic.Durability, topic.Config, topic.Replicas, dryRun, ct);
        }),
    ];

    /// <summary>Adds partitions on the given servers, or only checks them. Topics without replicas ignore the lists.</summary>
    /// <param name="lists">See <see cref="ReplicaRequest.Lists"/>.</param>
    /// <exception cref="BrokerException">Also <see cref="BrokerErrorCode.InvalidReplicaAssignment"/>.</exception>
    Task AddPartitionsAsync(TopicId topic, int partitions, IReadOnlyList<IReadOnlyList<int>>? lists, bool dryRun, CancellationToken ct)
    {
        CheckAddedPartitions(topic, partitions);
        return dryRun ? Task.CompletedTask : AddPartitionsAsync(topic, partitions, ct);
    }
}
