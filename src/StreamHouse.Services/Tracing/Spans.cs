using System.Diagnostics;
using StreamHouse.Contracts;

namespace StreamHouse.Services.Tracing;

/// <summary>
/// Starts and ends spans without changing <see cref="Activity.Current"/>. The engine's loops work for many requests, so the current span of one
/// must not become the parent of the next.
/// </summary>
internal static class Spans
{
    /// <summary>The source of the server's spans.</summary>
    public static ActivitySource Source { get; } = new("StreamHouse");

    /// <summary>Starts a span. Returns null if it is not sampled.</summary>
    /// <param name="source">The source.</param>
    /// <param name="name">The name.</param>
    /// <param name="kind">The kind.</param>
    /// <param name="parent">The parent. The default starts a new trace.</param>
    /// <param name="ago">How long ago the work began.</param>
    public static Activity? Begin(this ActivitySource source, string name, ActivityKind kind, ActivityContext parent, TimeSpan ago = default)
    {
        Activity? current = Activity.Current;
        Activity.Current = null;
        Activity? span = source.CreateActivity(name, kind, parent) is { Recorded: true } sampled
            ? sampled.SetStartTime(DateTime.UtcNow - ago).Start() : null;
        Restore(current);
        return span;
    }

    /// <summary>Ends a span.</summary>
    public static void End(this Activity span, BrokerErrorCode error, string? message)
    {
        if (error != BrokerErrorCode.None)
        {
            span.SetTag("error.type", error.ToString()).SetStatus(ActivityStatusCode.Error, message);
        }
        Activity? current = Activity.Current;
        span.Stop();
        Restore(current);
    }

    // A loop can outlive the request that started it, and .NET refuses an ended span as the current one.
    private static void Restore(Activity? current) => Activity.Current = current is { IsStopped: false } ? current : null;
}
