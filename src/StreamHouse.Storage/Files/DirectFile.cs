using Microsoft.Win32.SafeHandles;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Storage.Files.Systems;

namespace StreamHouse.Storage.Files;

/// <summary>
/// Reads and writes a file past the page cache while the file system supports it. Some file systems never do; those with blocks larger than
/// <see cref="AlignedMemory.AlignmentBytes"/> reject smaller writes. For one caller at a time.
/// </summary>
/// <param name="files">The system's files.</param>
/// <param name="path">An existing file.</param>
internal sealed class DirectFile(DurableFiles files, string path) : IDisposable
{
    private SafeFileHandle? _file = files.TryOpenDirect(path, FileAccess.ReadWrite);

    /// <summary>Returns how much of a read can bypass the page cache. 0 if memory or position are not aligned.</summary>
    public static unsafe int CountReadable(long position, Span<byte> destination)
    {
        fixed (byte* start = destination)
        {
            return ((long)start | position) % AlignedMemory.AlignmentBytes == 0 ? AlignedMemory.RoundDown(destination.Length) : 0;
        }
    }

    /// <summary>Writes all bytes. Position and length must be aligned.</summary>
    /// <returns>False if the caller must write through the page cache, because the memory is not aligned or the file system refuses.</returns>
    /// <exception cref="IOException">The write failed. Any part of the data may have been written.</exception>
    public unsafe bool TryWrite(ReadOnlySpan<byte> data, long position)
    {
        fixed (byte* start = data)
        {
            if (_file is null || (nuint)start % AlignedMemory.AlignmentBytes != 0)
            {
                return false;
            }
            if (files.TryWriteDirect(_file, data, position, path))
            {
                return true;
            }
        }
        Dispose();
        return false;
    }

    /// <summary>Closes the file.</summary>
    public void Dispose()
    {
        _file?.Dispose();
        _file = null;
    }
}
