namespace StreamHouse.Contracts.Groups;

/// <summary>Keeps the masks of a queue's topic in force for the copies in its dead letters.</summary>
public interface ILetterMasks
{
    /// <summary>Prepares a topic for copies of another one's records. Returns false if they would show what the source masks.</summary>
    /// <param name="source">The queue's topic.</param>
    /// <param name="target">The topic of the letters.</param>
    /// <param name="hasOlderServers">Whether a server applies only the target's own masks to a letter.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="BrokerException">The masks cannot be read or stored.</exception>
    Task<bool> TryPrepareAsync(string source, string target, bool hasOlderServers, CancellationToken ct);
}
