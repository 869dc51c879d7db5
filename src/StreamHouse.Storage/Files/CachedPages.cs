using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace StreamHouse.Storage.Files;

/// <summary>Asks Linux which pages of a file are in its page cache. Only for 64-bit processes.</summary>
internal static unsafe partial class CachedPages
{
    private const int CacheStatus = 451;
    private const int DoNotWait = 8;
    private const int Readable = 1;
    private const int Shared = 1;

    // Older versions of musl lack the function.
    private static readonly bool CanReadWithoutWaiting =
        OperatingSystem.IsLinux() && NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), nameof(preadv2), out _);

    public static int PageBytes { get; } = Environment.SystemPageSize;

    public static int PagesOf(long bytes) => (int)((bytes + PageBytes - 1) / PageBytes);

    public static bool AreAll(SafeFileHandle file, long position, int length) =>
        AreAllCounted(file, position, length) || AreAllMapped(file, position, length, cached: true);

    public static bool AreNone(SafeFileHandle file, long length) => AreAllMapped(file, 0, length, cached: false);

    /// <summary>
    /// Takes a tenth of the time of <see cref="AreAllMapped"/>. It finds no page before Linux 6.5, or on overlayfs. The count includes pages that
    /// another program is still loading, so the last byte must also be readable at once.
    /// </summary>
    internal static bool AreAllCounted(SafeFileHandle file, long position, int length)
    {
        long* range = stackalloc long[] { position, length };
        long* counts = stackalloc long[5];
        byte last;
        long* piece = stackalloc long[] { (long)&last, 1 };
        return CanReadWithoutWaiting && syscall(CacheStatus, file, range, counts, 0) == 0 && counts[0] == PagesOf((position % PageBytes) + length)
            && preadv2(file, piece, 1, position + length - 1, DoNotWait) == 1;
    }

    internal static bool AreAllMapped(SafeFileHandle file, long position, long length, bool cached)
    {
        const int StepPages = 1024;
        int skipped = (int)(position % PageBytes);
        nint bytes = (nint)(skipped + length);

        // The mapping is never touched, so a file that is cut causes no signal.
        nint mapping = mmap(0, bytes, Readable, Shared, file, position - skipped);
        if (mapping == -1)
        {
            return false;
        }
        Span<byte> states = stackalloc byte[StepPages];
        bool areAll = true;
        for (nint at = 0; at < bytes && areAll; at += (nint)StepPages * PageBytes)
        {
            nint step = nint.Min(bytes - at, (nint)StepPages * PageBytes);
            areAll = mincore(mapping + at, step, states) == 0 && !states[..PagesOf(step)].ContainsAnyExcept(cached ? (byte)1 : (byte)0);
        }
        _ = munmap(mapping, bytes);
        return areAll;
    }

    [LibraryImport("libc")]
    private static partial nint syscall(nint number, SafeFileHandle file, long* range, long* counts, nint flags);

    [LibraryImport("libc")]
    private static partial nint preadv2(SafeFileHandle file, long* pieces, int count, long position, int flags);

    [LibraryImport("libc")]
    private static partial nint mmap(nint address, nint bytes, int protection, int flags, SafeFileHandle file, long position);

    [LibraryImport("libc")]
    private static partial int mincore(nint address, nint bytes, Span<byte> states);

    [LibraryImport("libc")]
    private static partial int munmap(nint address, nint bytes);
}
