using System.Buffers;
using System.Runtime.InteropServices;
using StreamHouse.Contracts.Buffers;

namespace StreamHouse.Storage.Files;

/// <summary>Asks the operating system for huge pages, and gives unused pages back long before the garbage collector would.</summary>
public static partial class MemoryPages
{
    private const int DontNeed = 4;
    private const int HugePage = 14;
    private const int PopulateWrite = 23;

    /// <summary>Whether this system may have transparent huge pages of the usual size.</summary>
    public static bool HasHugePages => OperatingSystem.IsLinux() && Environment.SystemPageSize == AlignedMemory.AlignmentBytes;

    /// <summary>Allocates pinned memory for direct reads or writes. From 512 KiB on it asks for huge pages, which a disk transfers faster.</summary>
    public static ArraySegment<byte> AllocateForDisk(int bytes)
    {
        const int PageBytes = AlignedMemory.HugePageBytes;
        if (!HasHugePages || bytes < PageBytes / 4)
        {
            return AlignedMemory.Allocate(bytes);
        }
        ArraySegment<byte> pages = AlignedMemory.Allocate((bytes + PageBytes - 1) / PageBytes * PageBytes, PageBytes);
        _ = madvise((nuint)Marshal.UnsafeAddrOfPinnedArrayElement(pages.Array!, pages.Offset), (nuint)pages.Count, HugePage);

        // Memory that was used before would keep its small pages.
        Release(pages.Array);
        return pages[..bytes];
    }

    /// <summary>
    /// Frees the memory pages that lie completely inside an unused array. The array can be used again, but its content is lost. Linux only.
    /// </summary>
    public static void Release(Memory<byte> unused) => Advise(unused, DontNeed);

    /// <summary>Lets a thread of the pool take the page faults of memory that is needed soon. The content stays. From Linux 5.14 on.</summary>
    public static void Prepare(Memory<byte> needed) =>
        ThreadPool.UnsafeQueueUserWorkItem(static memory => Advise(memory, PopulateWrite), needed, preferLocal: false);

    private static unsafe void Advise(Memory<byte> memory, int advice)
    {
        if (!OperatingSystem.IsLinux())
        {
            return;
        }
        // The pin also keeps the array alive. Otherwise the collector could reuse its memory during the call.
        using MemoryHandle pin = memory.Pin();
        nuint page = (nuint)Environment.SystemPageSize;
        nuint first = ((nuint)pin.Pointer + page - 1) / page * page;
        nuint end = ((nuint)pin.Pointer + (nuint)memory.Length) / page * page;
        if (first < end)
        {
            // This is only advice: if it fails, the same happens later.
            _ = madvise(first, end - first, advice);
        }
    }

    [LibraryImport("libc")]
    private static partial int madvise(nuint address, nuint length, int advice);
}
