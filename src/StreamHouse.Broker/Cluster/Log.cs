using Microsoft.Extensions.Logging;

namespace StreamHouse.Broker.Cluster;

internal static partial class Log
{
    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "Other servers took this one for dead, and have ended its session {Incarnation}. A long pause or a network outage causes that. "
            + "It has stopped leading its partitions, and joins again")]
    public static partial void SessionEnded(ILogger logger, Guid incarnation);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The session had expired, but no process had ended it. Renewed it with {Leases} partitions")]
    public static partial void SessionRevived(ILogger logger, int leases);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The metadata did not respond to a renewal of the session. Retrying: {Reason}")]
    public static partial void RenewalUnanswered(ILogger logger, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The session of {Process} has expired, but the process may still run. Waiting {Seconds} s for a renewal before taking over")]
    public static partial void AwaitsOthers(ILogger logger, string process, long seconds);

    [LoggerMessage(
        Level = LogLevel.Warning, Message = "{Reason} If that server is dead, its session expires within {Seconds} s. Waiting for this")]
    public static partial void AwaitsExpiry(ILogger logger, string reason, long seconds);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The port of {Process} is closed, so it is dead. Its session is ended, and others take over")]
    public static partial void PeerDead(ILogger logger, string process);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "This server cannot {Operation} objects, but others can. It steps aside, and hands its partitions and clients to them until the "
            + "object store responds again: {Reason}")]
    public static partial void CannotUseObjects(ILogger logger, string operation, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "The object store responds again. This server takes partitions and clients again")]
    public static partial void CanUseObjectsAgain(ILogger logger);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "This server cannot reach agent '{Agent}', so agent '{Relay}' passes its requests on. Check the network: {Reason}")]
    public static partial void Detoured(ILogger logger, string agent, string relay, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "This server reaches agent '{Agent}' again")]
    public static partial void ReachedAgain(ILogger logger, string agent);
}
