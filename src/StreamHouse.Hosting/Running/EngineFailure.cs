using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Ownership;
using StreamHouse.Services.Starting;

namespace StreamHouse.Hosting.Running;

/// <summary>Explains why the engine of a running server has failed.</summary>
internal static class EngineFailure
{
    /// <summary>Logs the cause.</summary>
    /// <returns>The same message, with its exit code.</returns>
    public static StreamHouseServerException EngineFailed(this ILogger log, Exception cause)
    {
        int exitCode = cause switch
        {
            SupersededException => ExitCode.Replaced,
            ClusterOccupiedException => ExitCode.ClusterInUse,
            OwnershipLostException => ExitCode.DataRefused,
            _ => ExitCode.StorageFailed,
        };
        if (exitCode == ExitCode.StorageFailed)
        {
            log.StorageFailed(cause);
            return new StreamHouseServerException(exitCode, $"{Log.StorageHasFailed}: {cause.Message}", cause);
        }
        log.Replaced(cause.Message);
        return new StreamHouseServerException(exitCode, cause.Message, cause);
    }
}
