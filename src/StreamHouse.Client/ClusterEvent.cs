namespace StreamHouse.Client;

/// <summary>What happened to a server of the cluster.</summary>
public enum ClusterEventKind
{
    /// <summary>A kind that this client does not know.</summary>
    Unknown,

    /// <summary>It was there when the stream began.</summary>
    Present,

    /// <summary>It has a new session.</summary>
    Joined,

    /// <summary>Its session has ended: it has stopped, died or been cut off.</summary>
    Lost,

    /// <summary>Its state has changed, or a fault has begun or ended.</summary>
    Health,
}

/// <summary>A change of a server of the cluster.</summary>
/// <param name="Kind">What happened.</param>
/// <param name="Time">When the responding server noticed it.</param>
/// <param name="Agent">The server. For a lost one, its last known state.</param>
public sealed record ClusterEvent(ClusterEventKind Kind, DateTimeOffset Time, AgentInfo Agent);
