using Microsoft.Extensions.Logging;

namespace StreamHouse.Storage.Objects;

internal static partial class Log
{
    [LoggerMessage(LogLevel.Information, "Created {Location}")]
    public static partial void BucketCreated(ILogger logger, string location);

    [LoggerMessage(LogLevel.Debug, "Object store: {Reason} Attempt {Attempt} failed. Retrying in {DelayMs} ms.")]
    public static partial void Retrying(ILogger logger, string reason, int attempt, int delayMs);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Object store: {Location} does not support conditional writes. Checking for existing objects before each write instead.")]
    public static partial void Unconditional(ILogger logger, string location);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Object store: {Location} has no storage class {StorageClass}. Using its default class instead. Correct S3:ColdStorageClass.")]
    public static partial void NoStorageClass(ILogger logger, string location, string storageClass);

    [LoggerMessage(LogLevel.Information, "Object store: the write of {Key} succeeded, but its response was lost.")]
    public static partial void AnswerWasLost(ILogger logger, string key);

    [LoggerMessage(LogLevel.Warning, "Object store: could not remove the parts of a failed write of {Key}: {Reason}")]
    public static partial void AbortFailed(ILogger logger, string key, string reason);
}
