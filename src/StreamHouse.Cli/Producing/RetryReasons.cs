using Microsoft.Extensions.Logging;

namespace StreamHouse.Cli.Producing;

/// <summary>Reads from a producer's log why it sends a batch again. Its deliveries name that reason only when their time is over.</summary>
internal sealed class RetryReasons : ILogger
{
    private string? _latest;

    /// <summary>Returns the latest reason since the previous call, or null.</summary>
    public string? Take() => Interlocked.Exchange(ref _latest, null);

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (eventId.Name == "Retrying" && state is IEnumerable<KeyValuePair<string, object?>> fields
            && fields.FirstOrDefault(field => field.Key == "Reason").Value is string { Length: > 0 } reason)
        {
            Volatile.Write(ref _latest, reason);
        }
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;
}
