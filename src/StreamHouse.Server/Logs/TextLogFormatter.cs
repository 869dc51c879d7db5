using System.Globalization;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;
using StreamHouse.PlainText;

namespace StreamHouse.Server.Logs;

/// <summary>Writes a line for each event: time, level, category and message. An exception follows on lines of its own.</summary>
internal sealed class TextLogFormatter() : ConsoleFormatter(FormatterName)
{
    /// <summary>The name by which the log finds the formatter.</summary>
    public const string FormatterName = "streamhouse-text";

    /// <inheritdoc/>
    public override void Write<TState>(in LogEntry<TState> logEntry, IExternalScopeProvider? scopeProvider, TextWriter textWriter)
    {
        string time = DateTime.UtcNow.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
        // Values from clients must not look like lines of their own.
        string message = ForeignText.Printable(logEntry.Formatter(logEntry.State, logEntry.Exception));
        textWriter.WriteLine($"{time} {NameOf(logEntry.LogLevel)} {logEntry.Category}: {message}");
        if (logEntry.Exception is not null)
        {
            foreach (string line in logEntry.Exception.ToString().Split(Environment.NewLine))
            {
                textWriter.WriteLine($"  {ForeignText.Printable(line)}");
            }
        }
    }

    private static string NameOf(LogLevel level) => level switch
    {
        LogLevel.Trace => "trace",
        LogLevel.Debug => "debug",
        LogLevel.Information => "info ",
        LogLevel.Warning => "WARN ",
        LogLevel.Error => "ERROR",
        _ => "FATAL",
    };
}
