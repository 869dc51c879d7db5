namespace StreamHouse.Hosting;

/// <summary>The server cannot start, or has ended with a failure. The message is the one that the program <c>streamhouse</c> prints.</summary>
public sealed class StreamHouseServerException : Exception
{
    internal StreamHouseServerException(int exitCode, string message, Exception? inner = null) : base(message, inner) => ExitCode = exitCode;

    /// <summary>The code with which the program would have exited. The guide to the configuration lists them.</summary>
    public int ExitCode { get; }
}
