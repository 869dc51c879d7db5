namespace StreamHouse.Raft.Hosting.Liveness;

/// <summary>One node's sign of life to another, for all their groups.</summary>
/// <param name="IsAble">False while the sender is not admitted, or its disk makes no progress.</param>
/// <param name="NextMilliseconds">The time until the sender's next heartbeat.</param>
internal readonly record struct Heartbeat(bool IsAble, int NextMilliseconds)
{
    /// <summary>Whether the sender's application could lead groups now. Only managed hosts say so.</summary>
    public bool CanServe { get; init; }

    /// <summary>Whether a group of the sender has a member on the receiver. Only managed hosts say so.</summary>
    public bool SharesGroup { get; init; }
}
