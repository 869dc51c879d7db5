using System.Runtime.InteropServices;

namespace StreamHouse.Server.Lifetime;

/// <summary>
/// Returns the free pages of glibc's allocator to Linux. TLS, SQLite and the runtime allocate there from many threads, and each of its arenas would
/// keep the most that it has ever held.
/// </summary>
internal static class NativeHeap
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    /// <summary>Trims until the result is disposed of.</summary>
    public static IDisposable StartTrimming() => new Timer(static _ => Trim(), null, Interval, Interval);

    /// <summary>Returns whether it has freed any page. Other C libraries lack this function.</summary>
    public static unsafe bool Trim() =>
        NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "malloc_trim", out nint trim) && ((delegate* unmanaged<nuint, int>)trim)(0) == 1;
}
