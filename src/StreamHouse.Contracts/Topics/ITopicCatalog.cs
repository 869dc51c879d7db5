namespace StreamHouse.Contracts.Topics;

/// <summary>The topics. Reads memory only.</summary>
public interface ITopicCatalog
{
    /// <summary>Grows after each change of the topics.</summary>
    long Version { get; }

    /// <summary>Returns a topic by name, or null.</summary>
    TopicDescription? Find(string name);

    /// <summary>Returns a topic by id, or null.</summary>
    TopicDescription? Find(TopicId id);

    /// <summary>
    /// Returns a topic of this name that was deleted here within the last two seconds, or null. A new topic may already have the same name.
    /// </summary>
    TopicDescription? FindDeleted(string name);

    /// <summary>Returns all topics by name.</summary>
    IReadOnlyList<TopicDescription> List();
}
