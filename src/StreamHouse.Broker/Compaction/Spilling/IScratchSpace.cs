namespace StreamHouse.Broker.Compaction.Spilling;

/// <summary>Disk space for data that a process needs only for a while.</summary>
public interface IScratchSpace
{
    /// <summary>Creates an empty file. Its content is gone when it is disposed, or when the process ends in any way.</summary>
    /// <exception cref="IOException">There is no place for a file.</exception>
    Task<IScratchFile> CreateAsync(CancellationToken ct);
}

/// <summary>A scratch file, which takes one call at a time. A call uses its buffer until it ends, even if it is cancelled.</summary>
public interface IScratchFile : IAsyncDisposable
{
    /// <summary>The caller writes nothing beyond this position. The space is not reserved.</summary>
    long BytesMax { get; }

    /// <summary>Writes bytes. The position may lie beyond the end of the file.</summary>
    /// <exception cref="IOException">The disk is full or has failed.</exception>
    Task WriteAsync(long position, ReadOnlyMemory<byte> bytes, CancellationToken ct);

    /// <summary>Fills <paramref name="destination"/> with bytes that were written before.</summary>
    /// <exception cref="IOException">The disk has failed.</exception>
    Task ReadAsync(long position, Memory<byte> destination, CancellationToken ct);
}
