using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Client;

namespace StreamHouse.Cli.Shell;

/// <summary>
/// Tells the user when the client loses the server, and when the server is back. Other lines of the client are left out, because commands report
/// their errors themselves.
/// </summary>
internal sealed class OutageLog(TextWriter error) : ILoggerFactory, ILogger
{
    /// <summary>Gets the lines of producers, or null.</summary>
    public ILogger? Producers { get; init; }

    /// <inheritdoc/>
    public ILogger CreateLogger(string categoryName) => categoryName == typeof(StreamHouseClient).FullName ? this
        : categoryName == typeof(Producer).FullName && Producers is not null ? Producers : NullLogger.Instance;

    /// <inheritdoc/>
    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    /// <inheritdoc/>
    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
        {
            error.WriteLine($"streamctl: {formatter(state, exception)}");
        }
    }

    /// <inheritdoc/>
    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    /// <inheritdoc/>
    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    /// <inheritdoc/>
    public void Dispose()
    {
    }
}
