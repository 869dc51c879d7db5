using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace StreamHouse.SharedTesting;

#pragma warning disable RS0030 // The only place that polls.

/// <summary>Waits for a condition that no event announces.</summary>
internal static class Eventually
{
    /// <summary>The guard against a hang, for all waits of all tests. No step takes this long, even on a busy machine.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    /// <param name="explain">Adds to the message of a failure, for example a server's log.</param>
    public static Task TrueAsync(
        Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string text = "", Func<string>? explain = null) =>
        TrueAsync(() => Task.FromResult(condition()), text, explain);

    /// <param name="explain">Adds to the message of a failure, for example a server's log.</param>
    public static async Task TrueAsync(
        Func<Task<bool>> condition, [CallerArgumentExpression(nameof(condition))] string text = "", Func<string>? explain = null)
    {
        long began = Stopwatch.GetTimestamp();
        while (!await condition())
        {
            await Task.Delay(NextPause(began, text, explain));
        }
    }

    /// <summary>Reads until a value meets the condition, and returns that value. A failure shows the last one.</summary>
    public static async Task<T> ValueAsync<T>(
        Func<Task<T>> read, Func<T, bool> condition, [CallerArgumentExpression(nameof(condition))] string text = "", Func<T, string>? explain = null)
    {
        T last = default!;
        await TrueAsync(async () => condition(last = await read()), text, () => explain?.Invoke(last) ?? $"The last value was: {last}");
        return last;
    }

    /// <summary>Blocks the calling thread. It is for hooks that must hold a thread of the product.</summary>
    public static void True(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string text = "")
    {
        long began = Stopwatch.GetTimestamp();
        while (!condition())
        {
            Thread.Sleep(NextPause(began, text, null));
        }
    }

    // The pause grows with the wait. So a short wait ends soon, and a long one costs little.
    private static TimeSpan NextPause(long began, string text, Func<string>? explain)
    {
        TimeSpan waited = Stopwatch.GetElapsedTime(began);
        if (waited > Limit)
        {
            throw new TimeoutException($"This has not become true in {Limit.TotalSeconds} s: {text}\n{explain?.Invoke()}");
        }
        return TimeSpan.FromMilliseconds(Math.Clamp(waited.TotalMilliseconds / 10, 1, 200));
    }
}
