using System.Numerics;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using StreamHouse.Contracts.Buffers;
using static StreamHouse.Storage.Files.CachedPages;

namespace StreamHouse.Storage.Files;

/// <summary>
/// Pins ranges of files that are in Linux's page cache. A pipe refers to their pages, and the kernel evicts no page with such a
/// reference. No call waits for a disk. Thread-safe.
/// </summary>
internal sealed unsafe partial class PageCache
{
    // By default, Linux gives all pipes of a user 16,384 pages, and one pipe 256.
    private const int PagesMax = 8192;
    private const int PipePagesMax = 256;

    // Each pipe counts as at least this large, which limits the number of open pipes and files.
    private const int PipePagesMin = 64;

    private const int CloseOnExec = 0x80000;
    private const int SetPipeSize = 1031;
    private const uint SpliceNonBlocking = 2;
    private const int OpenFilesLimit = 7;
    private const int OpenAt2 = 437;
    private const int AtCurrentFolder = -100;
    private const int ResolveCached = 0x20;
    private const int RandomReads = 1;
    private const int DontNeed = 4;

    private readonly long _pagesMax;
    private int _pages;

    // The pipes and their files take at most a thirty-second of the descriptors that the process may have.
    private PageCache(long descriptorsMax) => _pagesMax = Math.Min(PagesMax, descriptorsMax / 32 / 2 * PipePagesMin);

    /// <summary>Returns null unless the folder is on a local file system, and Linux is 5.12 or later.</summary>
    public static PageCache? TryCreate(string folder)
    {
        const int Ext4 = 0xEF53, Xfs = 0x58465342, Btrfs = unchecked((int)0x9123683E), Tmpfs = 0x01021994, Overlay = 0x794C7630;
        long* system = stackalloc long[32];
        if (!OperatingSystem.IsLinux() || !Environment.Is64BitProcess || statfs(folder, system) != 0
            || (int)system[0] is not (Ext4 or Xfs or Btrfs or Tmpfs or Overlay))
        {
            return null;
        }
        using SafeFileHandle? root = TryOpen("/");
        long* limits = stackalloc long[2];
        return root is null || getrlimit(OpenFilesLimit, limits) != 0 ? null : new PageCache(limits[0]);
    }

    /// <summary>Frees the pages of a synced file, except the pinned ones. This is only advice, so it never fails.</summary>
    public static void Evict(string path)
    {
        using SafeFileHandle? file = TryOpen(path);
        _ = file is null ? 0 : posix_fadvise(file, 0, 0, DontNeed);
    }

    /// <summary>Does the same for an open file. Returns false if a page stays, for example because a socket still refers to it.</summary>
    public static bool TryEvict(SafeFileHandle file, long length) => posix_fadvise(file, 0, 0, DontNeed) == 0 && AreNone(file, length);

    /// <summary>Returns null if a part of the range is not cached, or if too much is pinned already.</summary>
    public PinnedRange? TryPin(string path, long position, int length)
    {
        if (PagesOf(length) > _pagesMax - Volatile.Read(ref _pages) || TryOpen(path) is not { } file)
        {
            return null;
        }
        PipedRange range = new(this, file, position, length);
        if (AreAll(file, position, length) && range.TryFill())
        {
            return range;
        }
        range.Dispose();
        return null;
    }

    // Fails instead of reading a folder from the disk.
    private static SafeFileHandle? TryOpen(string path)
    {
        long* how = stackalloc long[] { CloseOnExec, 0, ResolveCached };
        nint descriptor = syscall(OpenAt2, AtCurrentFolder, path, how, 3 * sizeof(long));
        if (descriptor < 0)
        {
            return null;
        }

        // Otherwise a read near the end of the cached pages would make Linux load the next ones.
        SafeFileHandle file = new(descriptor, ownsHandle: true);
        _ = posix_fadvise(file, 0, 0, RandomReads);
        return file;
    }

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint syscall(nint number, nint folder, string path, long* how, nint bytes);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int statfs(string path, long* system);

    [LibraryImport("libc")]
    private static partial int getrlimit(int resource, long* limits);

    [LibraryImport("libc")]
    private static partial int posix_fadvise(SafeFileHandle file, long position, long bytes, int advice);

    [LibraryImport("libc")]
    private static partial int pipe2(int* ends, int flags);

    [LibraryImport("libc")]
    private static partial int fcntl(int descriptor, int command, int argument);

    [LibraryImport("libc")]
    private static partial nint splice(SafeFileHandle from, long* position, int to, long* unused, nint bytes, uint flags);

    [LibraryImport("libc")]
    private static partial nint pread(SafeFileHandle file, Span<byte> data, nint bytes, long position);

    [LibraryImport("libc")]
    private static partial int close(int descriptor);

    private sealed class PipedRange(PageCache cache, SafeFileHandle file, long start, int length) : PinnedRange
    {
        private readonly List<(SafeFileHandle Pipe, int End)> _pipes = new(2);
        private DateTime _written;
        private int _pages;

        public override bool HasChanged => FindLastWrite() is not { } now || now != _written;

        public override bool IsScarce => Volatile.Read(ref cache._pages) > cache._pagesMax / 2;

        public bool TryFill()
        {
            _written = FindLastWrite() ?? default;
            for (int done = 0; done < length; done = _pipes[^1].End)
            {
                int skipped = (int)((start + done) % PageBytes);
                int bytes = Math.Min(length - done, (PipePagesMax * PageBytes) - skipped);
                if (!TryAddPipe(done, bytes, (int)BitOperations.RoundUpToPowerOf2((uint)Math.Max(PipePagesMin, PagesOf(skipped + bytes)))))
                {
                    return false;
                }
            }
            return true;
        }

        public override bool TryRead(int position, Span<byte> destination) =>
            pread(file, destination, destination.Length, start + position) == destination.Length;

        public override (SafeHandle Pipe, int Bytes) FindPipe(int position)
        {
            int index = 0;
            while (_pipes[index].End <= position)
            {
                index++;
            }
            return (_pipes[index].Pipe, _pipes[index].End - position);
        }

        public override void Dispose()
        {
            foreach ((SafeFileHandle pipe, _) in _pipes)
            {
                pipe.Dispose();
            }
            file.Dispose();
            Interlocked.Add(ref cache._pages, -Interlocked.Exchange(ref _pages, 0));
        }

        private DateTime? FindLastWrite()
        {
            try
            {
                return File.GetLastWriteTimeUtc(file);
            }
            catch (IOException)
            {
                return null;
            }
        }

        private bool TryAddPipe(int from, int bytes, int pages)
        {
            int* ends = stackalloc int[2];
            _pages += pages;
            if (Interlocked.Add(ref cache._pages, pages) > cache._pagesMax || pipe2(ends, CloseOnExec) != 0)
            {
                return false;
            }
            _pipes.Add((new SafeFileHandle(ends[0], ownsHandle: true), from + bytes));
            long position = start + from;
            bool isFull = fcntl(ends[1], SetPipeSize, pages * PageBytes) >= 0 && splice(file, &position, ends[1], null, bytes, SpliceNonBlocking) == bytes;
            _ = close(ends[1]);
            return isFull;
        }
    }
}
