using System.Buffers.Text;
using Microsoft.Win32.SafeHandles;

namespace StreamHouse.Storage.Objects;

/// <summary>Tells how long a thread has waited for a core. On a busy machine, that time would make a disk look slow.</summary>
internal static class CoreWait
{
    private const string Statistics = "/proc/thread-self/schedstat";

    private static readonly bool IsKnown = File.Exists(Statistics);

    [ThreadStatic]
    private static SafeFileHandle? _file;

    /// <summary>The sum since the start of the calling thread. Zero if the system does not count it.</summary>
    public static TimeSpan Measure()
    {
        Span<byte> text = stackalloc byte[80];
        try
        {
            return IsKnown ? Parse(text[..RandomAccess.Read(_file ??= File.OpenHandle(Statistics), text, 0)]) : TimeSpan.Zero;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return TimeSpan.Zero;
        }
    }

    /// <summary>Reads the second of three numbers, which counts nanoseconds.</summary>
    public static TimeSpan Parse(ReadOnlySpan<byte> text) => Utf8Parser.TryParse(text[(text.IndexOf((byte)' ') + 1)..], out long nanoseconds, out _)
        ? TimeSpan.FromTicks(nanoseconds / TimeSpan.NanosecondsPerTick)
        : TimeSpan.Zero;
}
