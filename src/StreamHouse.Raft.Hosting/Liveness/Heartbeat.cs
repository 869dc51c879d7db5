namespace StreamHouse.Raft.Hosting.Liveness;

/// <summary>One node's sign of life to another, for all their groups.</summary>
/// <param name="IsAble">False while the sender is not admitted, or its disk makes no progress.</param>
/// <param name="NextMilliseconds">The time until the sender's next heartbeat.</param>
internal readonly record struct Heartbeat(bool IsAble, int NextMilliseconds);
