using Microsoft.Extensions.Logging.Console;
using StreamHouse.Services.Settings;

namespace StreamHouse.Server.Logs;

/// <summary>Creates the server's log. It writes to standard error and leaves standard output empty for scripts.</summary>
internal static class Logging
{
    /// <summary>Creates the factory. Disposing it writes the queued lines.</summary>
    public static ILoggerFactory Create(ServerOptions options) => LoggerFactory.Create(logging =>
    {
        logging.SetMinimumLevel(options.LogLevel);
        // ASP.NET Core logs at Information what does not help an operator.
        LogLevel framework = options.LogLevel == LogLevel.Information ? LogLevel.Warning : options.LogLevel;
        logging.AddFilter("Microsoft", framework);
        // ErrorInterceptor logs the errors of gRPC calls. The library would also log each malformed request as an error.
        logging.AddFilter("Grpc", options.LogLevel < LogLevel.Information ? options.LogLevel : LogLevel.None);
        logging.AddConsole(console =>
        {
            console.LogToStandardErrorThreshold = LogLevel.Trace;
            console.FormatterName = options.LogFormat == LogFormat.Json ? JsonLogFormatter.FormatterName : TextLogFormatter.FormatterName;
        });
        logging.AddConsoleFormatter<TextLogFormatter, ConsoleFormatterOptions>();
        logging.AddConsoleFormatter<JsonLogFormatter, ConsoleFormatterOptions>();
    });
}
