namespace StreamHouse.Broker.NodeLogs;

/// <summary>
/// The folder with the files of a node log. The adapter owns the thread that does the I/O. <see cref="EnterAsync"/> and
/// <see cref="ILogFile.WriteDurablyAsync"/> resume their caller on that thread, so that the log writer's loop runs there.
/// Other operations must not.
/// </summary>
public interface ILogDevice
{
    /// <summary>
    /// Resumes the caller on the device's thread. Never completes synchronously, so that the continuation runs outside the caller's locks.
    /// </summary>
    ValueTask EnterAsync();

    /// <summary>The writer calls this on the device's thread when it has completed the batches of a frame. It holds no lock then.</summary>
    void NoteCompleted()
    {
    }

    /// <summary>Allocates memory that <see cref="ILogFile.WriteDurablyAsync"/> can write without a copy. It is not pooled.</summary>
    /// <param name="bytes">A multiple of 4 KiB.</param>
    Memory<byte> AllocateBuffer(int bytes);

    /// <summary>Lists the names of the files in any order. Returns an empty list if the folder does not exist.</summary>
    ValueTask<IReadOnlyList<string>> ListAsync(CancellationToken ct);

    /// <summary>
    /// Creates a file, reserves <paramref name="bytes"/> on disk, and syncs the file and its folder. Replaces a file of the same name.
    /// </summary>
    /// <exception cref="LogDeviceFullException">The disk has no space. No partial file remains.</exception>
    ValueTask<ILogFile> CreateAsync(string name, long bytes, CancellationToken ct);

    /// <summary>Opens an existing file for reading and writing.</summary>
    ValueTask<ILogFile> OpenAsync(string name, CancellationToken ct);

    /// <summary>
    /// Renames a file, open or closed, and syncs the folder. An open <see cref="ILogFile"/> stays usable. Tiered files are recycled this way.
    /// </summary>
    ValueTask RenameAsync(string from, string to, CancellationToken ct);

    /// <summary>Deletes a file and syncs the folder.</summary>
    ValueTask DeleteAsync(string name, CancellationToken ct);
}

/// <summary>One file of an <see cref="ILogDevice"/>.</summary>
public interface ILogFile : IAsyncDisposable
{
    /// <summary>Reserved size in bytes.</summary>
    long Length { get; }

    /// <summary>Fills <paramref name="destination"/>, or reads up to the end of the file. Returns the number of bytes read.</summary>
    ValueTask<int> ReadAsync(long position, Memory<byte> destination, CancellationToken ct);

    /// <summary>
    /// Writes <paramref name="data"/> at <paramref name="position"/> and syncs it. Size and position are multiples of 4 KiB.
    /// The memory must not change until this completes. Any failure poisons the log: a write is never retried.
    /// </summary>
    ValueTask WriteDurablyAsync(long position, ReadOnlyMemory<byte> data, CancellationToken ct);

    /// <summary>
    /// Writes a few bytes without a sync. They survive the process, but perhaps not a power failure. Call this on the device's thread. A device
    /// without a page cache may ignore the write.
    /// </summary>
    void WriteUnsynced(long position, ReadOnlySpan<byte> data)
    {
    }
}

/// <summary>The disk has no space for a new file.</summary>
public sealed class LogDeviceFullException(string message, Exception? inner = null) : IOException(message, inner);
