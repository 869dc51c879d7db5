using StreamHouse.Contracts;
using StreamHouse.Contracts.Recovery;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Metadata;

/// <summary>
/// Builds a topic from the rows of a checkpoint. It counts as deleted until the last step, and only its hold keeps it from being pruned.
/// Each change throws a <see cref="BrokerException"/> if that hold has ended.
/// </summary>
public interface IBranchStore
{
    /// <summary>Adds the rows of the topic and of its leases.</summary>
    Task BeginBranchAsync(TopicDescription topic, TopicId source, CancellationToken ct);

    /// <summary>Adds a page of rows, and makes their released objects live again.</summary>
    Task AddToBranchAsync(TopicId topic, byte[] page, CancellationToken ct);

    /// <summary>Gives the topic its name, deletes the one that it replaces, and ends the hold.</summary>
    /// <param name="undeleted">The deleted topic that this one brings back. It can then no longer be undeleted.</param>
    Task FinishBranchAsync(
        TopicDescription topic, TopicId? replaced, IReadOnlyList<ReplicaSet>? replicas, CancellationToken ct, TopicId? undeleted = null);

    /// <summary>See <see cref="IRecovery.ListBranchesAsync"/>.</summary>
    Task<IReadOnlyList<string>> ListBranchesAsync(TopicId topic, CancellationToken ct);

    /// <summary>Lists up to 1,000 deleted topics whose rows still exist, newest first.</summary>
    /// <param name="agentGroup">Null for all.</param>
    /// <param name="name">Null for all.</param>
    Task<IReadOnlyList<KeptTopic>> ListKeptTopicsAsync(string? agentGroup, string? name, CancellationToken ct);
}

/// <summary>A topic that can be undeleted.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Checkpoint">The number of the checkpoint with its rows. Null if that is the next one.</param>
public sealed record KeptTopic(DeletedTopicEntry Topic, long? Checkpoint);
