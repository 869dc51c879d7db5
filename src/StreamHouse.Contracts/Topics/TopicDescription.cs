namespace StreamHouse.Contracts.Topics;

/// <summary>A live topic as stored in the metadata. Immutable.</summary>
/// <param name="Id">Identity.</param>
/// <param name="Name">Name, unique among live topics.</param>
/// <param name="Partitions">Number of partitions, at least 1.</param>
/// <param name="Durability">What acks=all guarantees.</param>
/// <param name="Config">Settings, defaults included.</param>
/// <param name="CreatedAt">When it was created.</param>
public sealed record TopicDescription(
    TopicId Id, string Name, int Partitions, Durability Durability, TopicConfig Config, DateTimeOffset CreatedAt)
{
    /// <summary>The group of agents that serves the topic. Empty for the default group.</summary>
    public string AgentGroup => Config.AgentGroup;

    /// <summary>The partitions that splits have added. Null if the topic was never split.</summary>
    public TopicSplits? Splits { get; init; }

    /// <summary>Whether this is a <see cref="CoordinatorTopic"/>, which clients do not see.</summary>
    internal bool IsHidden => CoordinatorTopic.Is(this);
}
