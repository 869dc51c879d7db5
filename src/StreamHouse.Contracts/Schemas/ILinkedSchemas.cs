using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Schemas;

/// <summary>Copies the schemas of other clusters. A topic's name is that at the source. Thread-safe.</summary>
public interface ILinkedSchemas
{
    /// <summary>Says why the last copy lacks schemas that a topic may use. Null if it lacks none.</summary>
    string? FindProblem(string link, string topic);

    /// <summary>Copies the schemas that the source has now. It ends in bounded time.</summary>
    /// <returns>Why schemas that the topic may use are still missing, or null.</returns>
    Task<string?> CatchUpAsync(string link, string topic, TopicId mirror, CancellationToken ct);
}
