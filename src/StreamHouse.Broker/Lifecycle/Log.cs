using Microsoft.Extensions.Logging;

namespace StreamHouse.Broker.Lifecycle;

internal static partial class Log
{
    [LoggerMessage(Level = LogLevel.Information, Message = "This server now does the housekeeping of the metadata and the objects for all servers.")]
    public static partial void MaintenanceTaken(ILogger logger);

    [LoggerMessage(Level = LogLevel.Debug, Message = "Retention moved the log start of {Topic}/{Partition} from {From} to {To}.")]
    public static partial void LogStartAdvanced(ILogger logger, string topic, int partition, long from, long to);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Retention has removed {Records} records from {Partitions} partitions. Last, it moved the log start of {Topic}/{Partition} "
            + "from {From} to {To}.")]
    public static partial void Retired(ILogger logger, long records, int partitions, string topic, int partition, long from, long to);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The wall clock is {Jump} (days.hours:minutes:seconds) away from the expected time. "
            + "No record expires by age until the clock is back or has been steady for {SettleTime}. "
            + "If the server was not stopped for that long, check the machine's time synchronization.")]
    public static partial void WallClockJumped(ILogger logger, TimeSpan jump, TimeSpan settleTime);

    [LoggerMessage(Level = LogLevel.Information, Message = "The wall clock is steady again. Records expire by age as configured.")]
    public static partial void WallClockSteady(ILogger logger);

    [LoggerMessage(Level = LogLevel.Information, Message = "Object {Key} ({Bytes} bytes) is unreferenced and will be deleted.")]
    public static partial void OrphanClaimed(ILogger logger, string key, long bytes);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "{Unreferenced} of {Total} objects in {Location} are unreferenced. Garbage collection is paused. "
            + "Check that this metadata belongs to this object store.")]
    public static partial void TooManyUnreferenced(ILogger logger, long unreferenced, long total, string location);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "Object {Key} in {Location} was committed by newer metadata, so this metadata is old. Perhaps it was restored from a "
            + "backup. Garbage collection is paused until you delete the object {PauseKey}. New records may replace those that only the objects "
            + "still have.")]
    public static partial void MetadataIsOld(ILogger logger, string key, string location, string pauseKey);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "Garbage collection is paused, because a server found objects that are newer than the metadata. Save those that you need. "
            + "Then delete the object {PauseKey} in {Location}.")]
    public static partial void StillPaused(ILogger logger, string pauseKey, string location);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Keeping object {Key} until {Until:u}: it is unreferenced, and other objects have its offsets: {Offsets}. A leader that loses its "
            + "lease leaves such objects. But if the metadata was rolled back, this one has acknowledged records that the log has lost.")]
    public static partial void ReplacedKept(ILogger logger, string key, DateTimeOffset until, string offsets);

    [LoggerMessage(Level = LogLevel.Information, Message = "Keeping object {Key}: it was never committed, and no other object has replaced it yet.")]
    public static partial void UncommittedKept(ILogger logger, string key);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Keeping object {Key}: it is unreferenced, but its table cannot be read. Delete it by hand once you know what it is.")]
    public static partial void UnreadableKept(ILogger logger, string key);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Could not delete object {Key}. Retrying at the next pass: {Reason}")]
    public static partial void DeleteFailed(ILogger logger, string key, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Could not delete {Failures} objects in {Location}. The remaining deletions wait for the next pass: {Reason}")]
    public static partial void DeletesFailed(ILogger logger, int failures, string location, string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "Keeping object {Key}: it is marked for deletion, but it is not a segment under {Prefix}.")]
    public static partial void ForeignKeyKept(ILogger logger, string key, string prefix);
}
