using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.PlainText;

namespace StreamHouse.Hosting.Engines;

/// <summary>
/// The log of another program. Its failures lose the line and nothing else: the server also logs on timers and on threads of its own, where an
/// exception would end the process. The loggers of test frameworks throw once their test has ended, and so does a disposed factory. Thread-safe.
/// </summary>
internal sealed class HostLogs(ILoggerFactory logs) : ILoggerFactory
{
    public ILogger CreateLogger(string categoryName)
    {
        try
        {
            return new Guarded(logs.CreateLogger(categoryName));
        }
        catch (Exception)
        {
            return NullLogger.Instance;
        }
    }

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException("The host owns its log.");

    public void Dispose()
    {
        // The host owns its log.
    }

    private sealed class Guarded(ILogger log) : ILogger
    {
        public bool IsEnabled(LogLevel logLevel)
        {
            try
            {
                return log.IsEnabled(logLevel);
            }
            catch (Exception)
            {
                return false;
            }
        }

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull
        {
            try
            {
                return log.BeginScope(state);
            }
            catch (Exception)
            {
                return null;
            }
        }

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            try
            {
                log.Log(logLevel, eventId, state, exception, (values, error) => ForeignText.Printable(formatter(values, error)));
            }
            catch (Exception)
            {
                // There is no other log to tell.
            }
        }
    }
}
