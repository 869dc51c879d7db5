using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace StreamHouse.Tests.Support;

/// <summary>Collects what a program logs, one line per message. A line of an exception ends with its type.</summary>
internal sealed class LogLines : ILoggerFactory, ILogger
{
    private readonly ConcurrentQueue<(LogLevel Level, string Text, string Suffix)> _lines = [];

    /// <summary>The lowest level to collect.</summary>
    public LogLevel LevelMin { get; init; } = LogLevel.Information;

    public string[] All => [.. _lines.Select(line => $"{line.Level}: {line.Text}{line.Suffix}")];

    public List<(LogLevel Level, string Text)> Lines => [.. _lines.Select(line => (line.Level, line.Text))];

    public IEnumerable<string> Errors => _lines.Where(line => line.Level == LogLevel.Error).Select(line => line.Text);

    // ASP.NET Core's four lines for each request would crowd out the cause of a failure.
    public ILogger CreateLogger(string categoryName) => LevelMin == LogLevel.Information
        && categoryName is "Microsoft.AspNetCore.Hosting.Diagnostics" or "Microsoft.AspNetCore.Routing.EndpointMiddleware"
        ? NullLogger.Instance : this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LevelMin;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
        {
            _lines.Enqueue((logLevel, formatter(state, exception), exception is null ? "" : $" [{exception.GetType().Name}]"));
        }
    }

    public void Clear() => _lines.Clear();

    public void Dispose()
    {
        // Nothing to release.
    }
}
