using System.Diagnostics;
using System.Runtime.InteropServices;

namespace StreamHouse.SharedTesting;

/// <summary>The processor time of the calling thread. Other load hardly changes it. On Windows it is the elapsed time.</summary>
internal static class ThreadTime
{
    // CLOCK_THREAD_CPUTIME_ID
    private static readonly int ThreadClock = OperatingSystem.IsMacOS() ? 16 : 3;

    public static TimeSpan Now => !OperatingSystem.IsWindows() && ReadClock(ThreadClock, out TimeSpec time) == 0
        ? TimeSpan.FromSeconds(time.Seconds) + TimeSpan.FromTicks(time.Nanoseconds / TimeSpan.NanosecondsPerTick)
        : Stopwatch.GetElapsedTime(0);

    [DllImport("libc", EntryPoint = "clock_gettime")]
    private static extern int ReadClock(int clock, out TimeSpec time);

    private readonly record struct TimeSpec(long Seconds, long Nanoseconds);
}
