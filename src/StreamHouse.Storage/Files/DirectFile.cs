using StreamHouse.Contracts.Buffers;

namespace StreamHouse.Storage.Files;

/// <summary>
/// Reads and writes a file past the page cache while the file system supports it. Some file systems never do; those with blocks larger than
/// <see cref="AlignedMemory.AlignmentBytes"/> reject smaller writes. For one caller at a time.
/// </summary>
internal sealed class DirectFile : IDisposable
{
    private int _descriptor;

    /// <param name="path">An existing file.</param>
    public DirectFile(string path) =>
        _descriptor = NativeFile.Direct == 0 ? -1 : NativeFile.TryOpen(path, NativeFile.ReadWrite | NativeFile.Direct, out _);

    /// <summary>Reads past the page cache. Never fails: the caller reads the rest in the usual way, which reports errors.</summary>
    /// <returns>The number of bytes read. 0 if memory or position are not aligned, or if the file system does not support direct reads.</returns>
    public static unsafe int TryRead(string path, long position, Span<byte> destination)
    {
        int bytes = AlignedMemory.RoundDown(destination.Length);
        fixed (byte* start = destination)
        {
            bool isAligned = bytes > 0 && ((long)start | position) % AlignedMemory.AlignmentBytes == 0;
            int descriptor = isAligned ? NativeFile.TryOpen(path, NativeFile.ReadOnly | NativeFile.Direct, out _) : -1;
            if (descriptor < 0)
            {
                return 0;
            }
            int read = NativeFile.TryRead(descriptor, start, bytes, position);
            NativeFile.Close(descriptor);
            return read;
        }
    }

    /// <summary>Writes all bytes. Memory, position and length must be aligned.</summary>
    /// <param name="data">The bytes.</param>
    /// <param name="bytes">Their number.</param>
    /// <param name="position">Position in the file.</param>
    /// <param name="error">0, or the error number. After an error any part of the data may have been written.</param>
    /// <returns>False if the file system does not support direct writes. This and all later writes must then use the page cache.</returns>
    public unsafe bool TryWrite(byte* data, int bytes, long position, out int error)
    {
        error = 0;
        if (_descriptor < 0)
        {
            return false;
        }
        error = NativeFile.Write(_descriptor, data, bytes, position);
        if (error != NativeFile.InvalidArgument)
        {
            return true;
        }
        error = 0;
        Dispose();
        return false;
    }

    /// <summary>Closes the file.</summary>
    public void Dispose()
    {
        if (_descriptor >= 0)
        {
            NativeFile.Close(_descriptor);
            _descriptor = -1;
        }
    }
}
