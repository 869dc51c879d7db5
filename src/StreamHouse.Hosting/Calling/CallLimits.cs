namespace StreamHouse.Hosting.Calling;

/// <summary>The sizes on which both ends of a call stream agree.</summary>
internal static class CallLimits
{
    /// <summary>Larger requests go over HTTP, so that they delay no small one.</summary>
    public const int RequestBytesMax = 64 << 10;

    /// <summary>Far above the results of such a request. A longer reply ends its stream.</summary>
    public const int ReplyBytesMax = 64 << 20;
}

/// <summary>The waits of call streams. Tests shorten them.</summary>
internal sealed record CallTimes
{
    /// <summary>The caller ends a stream after this many pings without a response.</summary>
    public const int PingsMax = 1;

    /// <summary>The caller sends a ping after this time without bytes.</summary>
    public TimeSpan Silence { get; init; } = TimeSpan.FromSeconds(2.5);

    /// <summary>The server ends a stream after this time without bytes.</summary>
    public TimeSpan AbandonedAfter { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The caller ends a stream after this time without calls.</summary>
    public TimeSpan IdleMax { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The time between two attempts at a server that has not accepted the stream.</summary>
    public TimeSpan RetryDelay { get; init; } = TimeSpan.FromSeconds(5);
}
