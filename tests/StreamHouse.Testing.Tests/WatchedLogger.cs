using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace StreamHouse.Testing.Tests;

/// <summary>A logger that keeps its messages, and can throw.</summary>
internal sealed class WatchedLogger : ILoggerFactory, ILogger
{
    public volatile bool IsBroken;

    public ConcurrentQueue<string> Messages { get; } = [];

    public Task HasAsync(string text) => Eventually.TrueAsync(() => Messages.Any(m => m.Contains(text, StringComparison.Ordinal)), text);

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public bool IsEnabled(LogLevel logLevel) => true;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => IsBroken ? throw new InvalidOperationException("There is no active test.") : null;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        Messages.Enqueue(formatter(state, exception));
        if (IsBroken)
        {
            throw new InvalidOperationException("There is no active test.");
        }
    }

    public void Dispose()
    {
    }
}
