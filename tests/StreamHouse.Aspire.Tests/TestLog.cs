using Microsoft.Extensions.Logging;

namespace StreamHouse.Aspire.Tests;

/// <summary>Keeps the log of an AppHost and its resources with the test, so that a failure shows it.</summary>
internal sealed class TestLog(ITestOutputHelper output) : ILoggerProvider, ILogger
{
    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        try
        {
            output.WriteLine($"{logLevel}: {formatter(state, exception)} {exception?.Message}");
        }
        catch (InvalidOperationException)
        {
            // The test has ended, and Aspire still logs.
        }
    }

    public void Dispose()
    {
    }
}
