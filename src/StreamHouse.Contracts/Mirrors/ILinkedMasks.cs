namespace StreamHouse.Contracts.Mirrors;

/// <summary>Gives a topic the masks of the topic that it copies from another cluster.</summary>
public interface ILinkedMasks
{
    /// <summary>Adds the masks that the source has gained since the last call. They are in force in this server when the task completes.</summary>
    /// <param name="topic">The local name. The topic need not exist yet.</param>
    /// <param name="link">The link to the source.</param>
    /// <param name="fact">The source's <see cref="LinkFacts.Masks"/>.</param>
    /// <param name="isNew">Whether the topic is about to be created. It then gets all masks.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="BrokerException">The masks cannot be read or stored.</exception>
    Task FollowAsync(string topic, string link, string fact, bool isNew, CancellationToken ct);
}
