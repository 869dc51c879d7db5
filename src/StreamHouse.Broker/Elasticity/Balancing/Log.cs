using Microsoft.Extensions.Logging;
using StreamHouse.Client;

namespace StreamHouse.Broker.Elasticity.Balancing;

internal static partial class Log
{
    [LoggerMessage(
        LogLevel.Information, "{Topic}/{Partition} is hot: it takes {BytesPerSecond} bytes a second, and Balance:HotBytesPerSecond is {Limit}")]
    public static partial void Hot(ILogger logger, string topic, int partition, long bytesPerSecond, long limit);

    [LoggerMessage(LogLevel.Information, "The balancer has made a step: {Action} {Topic}/{Partition} from '{From}' to '{To}'. {Reason}")]
    public static partial void Moved(ILogger logger, BalanceStepKind action, string topic, int partition, string from, string? to, string reason);

    [LoggerMessage(LogLevel.Information, "The balancer has begun to split topic '{Topic}'. {Reason}")]
    public static partial void Split(ILogger logger, string topic, string reason);

    [LoggerMessage(LogLevel.Warning, "The balancer cannot split topic '{Topic}', and tries again after Balance:SplitAfter. {Refusal}")]
    public static partial void SplitRefused(ILogger logger, string topic, string refusal);
}
