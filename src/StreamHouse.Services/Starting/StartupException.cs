namespace StreamHouse.Services.Starting;

/// <summary>The server cannot start, and the operator can fix the cause.</summary>
/// <param name="exitCode">One of <see cref="Starting.ExitCode"/>.</param>
/// <param name="message">What is wrong and what to do.</param>
/// <param name="inner">The cause, if another exception was.</param>
internal sealed class StartupException(int exitCode, string message, Exception? inner = null) : Exception(message, inner)
{
    public int ExitCode { get; } = exitCode;

    /// <summary>Whether the cause can go away by itself.</summary>
    public StartRetry Retry { get; init; }
}
