using Microsoft.Extensions.Logging;

namespace StreamHouse.Raft.Hosting.Peers;

internal static partial class Log
{
    [LoggerMessage(LogLevel.Information, "Node {Peer} is alive.")]
    public static partial void PeerAlive(this ILogger logger, string peer);

    [LoggerMessage(LogLevel.Information, "Node {Peer} seems down.")]
    public static partial void PeerSuspected(this ILogger logger, string peer);

    [LoggerMessage(LogLevel.Information, "The replicas on {Peer} are reachable.")]
    public static partial void ReplicasAlive(this ILogger logger, string peer);

    [LoggerMessage(LogLevel.Information, "The replicas on {Peer} do not respond.")]
    public static partial void ReplicasSuspected(this ILogger logger, string peer);

    [LoggerMessage(LogLevel.Warning, "Node {Peer} refuses this node: {Reason}")]
    public static partial void Refused(this ILogger logger, string peer, string reason);

    [LoggerMessage(LogLevel.Information, "The log is new. This node takes part once {Count} of its peers have accepted it.")]
    public static partial void AwaitingAdmission(this ILogger logger, int count);

    [LoggerMessage(LogLevel.Warning, "A write to the log hangs. This node stops leading and voting until the write ends. Check the disk.")]
    public static partial void DiskStalled(this ILogger logger);
}
