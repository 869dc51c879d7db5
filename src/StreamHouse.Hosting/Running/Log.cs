using StreamHouse.Services.Listening;

namespace StreamHouse.Hosting.Running;

internal static partial class Log
{
    public const string ServerHasFailed = "The server failed with an unexpected error";
    public const string StorageHasFailed = "Storage failed. The server cannot acknowledge records and ends now. Check the disk, then start it again";

    [LoggerMessage(1, LogLevel.Information, "Starting StreamHouse {version} as process {pid}. Data folder: {folder}. Objects: {objects}")]
    public static partial void Starting(this ILogger logger, string version, int pid, string folder, string objects);

    [LoggerMessage(16, LogLevel.Information, "Starting StreamHouse {version} as process {pid}, agent {agent}. Metadata: {metadata}. Objects: {objects}")]
    public static partial void StartingAgent(this ILogger logger, string version, int pid, string agent, string metadata, string objects);

    [LoggerMessage(74, LogLevel.Information, "This folder has the data of a single server. Its node log is written to objects first")]
    public static partial void DrainsForGrowth(this ILogger logger);

    [LoggerMessage(17, LogLevel.Warning, "Some partitions could not move to other servers in time. They move after this server has stopped: {reason}")]
    public static partial void PartitionsStay(this ILogger logger, string reason);

    [LoggerMessage(2, LogLevel.Warning, "{warning}")]
    public static partial void SuspiciousSetting(this ILogger logger, string warning);

    [LoggerMessage(3, LogLevel.Information, "{listener}")]
    public static partial void Listening(this ILogger logger, BoundListener listener);

    [LoggerMessage(4, LogLevel.Information, "Ready {seconds} s after the start of the command")]
    public static partial void Ready(this ILogger logger, double seconds);

    [LoggerMessage(5, LogLevel.Information, "Stopping after {reason}. Open requests have {seconds} s to finish. A second signal ends the server now")]
    public static partial void Stopping(this ILogger logger, string reason, double seconds);

    [LoggerMessage(71, LogLevel.Information, "Stopping. Open requests have {seconds} s to finish")]
    public static partial void StoppingInHost(this ILogger logger, double seconds);

    [LoggerMessage(72, LogLevel.Warning, "A part of the server could not be closed")]
    public static partial void CloseFailed(this ILogger logger, Exception cause);

    [LoggerMessage(73, LogLevel.Error, "The stop took longer than {seconds} s, so the server has closed all connections. Acknowledged records are safe")]
    public static partial void StopTimedOutInHost(this ILogger logger, double seconds);

    [LoggerMessage(6, LogLevel.Information, "Stopped in {milliseconds} ms")]
    public static partial void Stopped(this ILogger logger, long milliseconds);

    [LoggerMessage(70, LogLevel.Information, "Drained: all records are in objects")]
    public static partial void NodeLogUploaded(this ILogger logger);

    [LoggerMessage(7, LogLevel.Error, "The stop took longer than {seconds} s, so the process ends now. Acknowledged records are safe")]
    public static partial void DrainTimedOut(this ILogger logger, double seconds);

    [LoggerMessage(8, LogLevel.Critical, StorageHasFailed)]
    public static partial void StorageFailed(this ILogger logger, Exception cause);

    [LoggerMessage(18, LogLevel.Critical, "{message}")]
    public static partial void Replaced(this ILogger logger, string message);

    [LoggerMessage(9, LogLevel.Critical, "{message}")]
    public static partial void StartFailed(this ILogger logger, string message);

    [LoggerMessage(10, LogLevel.Critical, ServerHasFailed)]
    public static partial void Failed(this ILogger logger, Exception cause);

    [LoggerMessage(
        11, LogLevel.Information,
        "The limit of open files is {descriptors}, so the server accepts only {kafka} Kafka, {grpc} gRPC and {http} HTTP connections. "
        + "For more, raise the limit (ulimit -n, LimitNOFILE)")]
    public static partial void ConnectionsReduced(this ILogger logger, long descriptors, int kafka, int grpc, int http);

    [LoggerMessage(12, LogLevel.Warning, "Cannot start yet: {reason} Retrying for up to {seconds} s")]
    public static partial void StartWaits(this ILogger logger, string reason, double seconds);

    [LoggerMessage(13, LogLevel.Information, "Stopped before the start was complete")]
    public static partial void StartCancelled(this ILogger logger);

    [LoggerMessage(
        14, LogLevel.Information,
        "Still starting after {seconds} s. Unless the log says what it waits for, a store responds slowly or there is much to recover")]
    public static partial void StartIsSlow(this ILogger logger, double seconds);
}
