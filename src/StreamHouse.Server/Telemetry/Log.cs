namespace StreamHouse.Server.Telemetry;

internal static partial class Log
{
    [LoggerMessage(1, LogLevel.Information, "Exporting by OTLP: {signals}")]
    public static partial void Exporting(this ILogger logger, ExportedSignals signals);

    [LoggerMessage(2, LogLevel.Warning, "{problem} The server runs without this export")]
    public static partial void ExportMisconfigured(this ILogger logger, string problem);

    [LoggerMessage(
        3, LogLevel.Warning,
        "The OTLP export fails, so telemetry is dropped. Check the collector, OTEL_EXPORTER_OTLP_ENDPOINT and OTEL_EXPORTER_OTLP_PROTOCOL. "
        + "This message appears at most once a minute. Cause: {reason}")]
    public static partial void ExportFailed(this ILogger logger, string reason);
}
