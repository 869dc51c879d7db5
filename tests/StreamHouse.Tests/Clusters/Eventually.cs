using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace StreamHouse.Tests.Clusters;

/// <summary>Waits for a condition that no event announces.</summary>
internal static class Eventually
{
    /// <summary>No step takes this long, even on a busy machine.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    public static Task TrueAsync(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string text = "") =>
        TrueAsync(() => Task.FromResult(condition()), text);

    public static async Task TrueAsync(Func<Task<bool>> condition, [CallerArgumentExpression(nameof(condition))] string text = "")
    {
        long began = Stopwatch.GetTimestamp();
        for (int pause = 2; !await condition(); pause = Math.Min(2 * pause, 100))
        {
            Stopwatch.GetElapsedTime(began).ShouldBeLessThan(Limit, $"This has not become true: {text}");
            await Task.Delay(pause);
        }
    }
}
