using Microsoft.Extensions.Logging;

namespace StreamHouse.IntegrationTests.Releases;

/// <summary>
/// A log that keeps each stopping node in its Raft cluster until the engines of all nodes have stopped. Otherwise the slowest node loses the
/// majority that it needs to close its session, and waits for almost all of its <c>ShutdownTimeout</c>.
/// </summary>
internal sealed class JointStop(int nodes) : ILoggerFactory, ILogger
{
    private int _stopped;

    public bool HasHeldAll => Volatile.Read(ref _stopped) == nodes;

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (formatter(state, exception).StartsWith("Stopped in ", StringComparison.Ordinal))
        {
            Interlocked.Increment(ref _stopped);
            Eventually.True(() => Volatile.Read(ref _stopped) >= nodes);
        }
    }

    public void Dispose()
    {
        // Nothing to release.
    }
}
