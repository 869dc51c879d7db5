namespace StreamHouse.SharedTesting;

#pragma warning disable RS0030 // The only place in which real time is a test's input.

/// <summary>Real time as the input of a test with real parts. To wait for a result, use <see cref="Eventually"/>.</summary>
internal static class RealTime
{
    /// <summary>Lets a fault last, paces a load, or outlasts a timer of another program. The quick tier refuses it.</summary>
    public static Task PassAsync(TimeSpan duration, CancellationToken ct = default)
    {
        Tier.RequireFull("the real clock");
        return Task.Delay(duration, ct);
    }

    /// <inheritdoc cref="PassAsync(TimeSpan, CancellationToken)"/>
    public static Task PassAsync(int milliseconds, CancellationToken ct = default) => PassAsync(TimeSpan.FromMilliseconds(milliseconds), ct);

    /// <summary>Ends only by its cancellation, as a call over a hanging link does.</summary>
    public static Task HangAsync(CancellationToken ct) => Task.Delay(Timeout.Infinite, ct);
}
