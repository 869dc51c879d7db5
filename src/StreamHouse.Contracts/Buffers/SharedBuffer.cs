using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Contracts.Buffers;

/// <summary>
/// A pinned, reference-counted array from a <see cref="BufferPool"/>. Code that keeps a slice beyond the current call adds a reference with
/// <see cref="Retain"/>. The last <see cref="Release"/> returns the array to its pool.
/// </summary>
public sealed class SharedBuffer
{
    private readonly BufferPool _pool;
    private readonly ArraySegment<byte> _array;
    private int _references;
    private int _answers;

    /// <summary>
    /// The number of batches in this buffer that a partition's tail still needs. The engine maintains this.
    /// </summary>
    internal int TailBatches;

    /// <summary>How many of <see cref="TailBatches"/> are not in objects yet. The engine maintains this.</summary>
    internal int UntieredBatches;

    internal SharedBuffer(BufferPool pool, ArraySegment<byte> array)
    {
        _pool = pool;
        _array = array;
    }

    /// <summary>The rented size in bytes. The buffer costs this much memory however little of it is used.</summary>
    public int Capacity => _array.Count;

    /// <summary>The whole array.</summary>
    public Memory<byte> Memory => _array;

    /// <summary>The whole array.</summary>
    public Span<byte> Span => _array;

    internal ArraySegment<byte> Segment => _array;

    /// <summary>Adds a reference. The caller must already hold one.</summary>
    /// <exception cref="ObjectDisposedException">The buffer is back in its pool.</exception>
    public void Retain()
    {
        if (Interlocked.Increment(ref _references) <= 1)
        {
            throw ReportMisuse("The buffer was retained after its last release: one release too many.");
        }
    }

    /// <summary>Drops a reference. The last one returns the array to the pool.</summary>
    /// <exception cref="ObjectDisposedException">There were more releases than references.</exception>
    public void Release()
    {
        int left = Interlocked.Decrement(ref _references);
        if (left == 0)
        {
            _pool.Return(this);
        }
        else if (left < 0)
        {
            throw ReportMisuse("A buffer was released more often than it was retained.");
        }
    }

    /// <summary>Whether a response with a budget uses this buffer.</summary>
    internal bool IsInAnswer => Volatile.Read(ref _answers) > 0;

    /// <summary>Counts a response with a budget (<see cref="Partitions.IFetchBudget"/>) that uses this buffer.</summary>
    /// <returns>The bytes to add to the memory of all responses: the capacity for the first response, else 0.</returns>
    internal int EnterAnswer() => Interlocked.Increment(ref _answers) == 1 ? Capacity : 0;

    /// <summary>Ends the use by one of these responses.</summary>
    /// <returns>The bytes to subtract from the memory of all responses: the capacity for the last response, else 0.</returns>
    internal int LeaveAnswer() => Interlocked.Decrement(ref _answers) == 0 ? Capacity : 0;

    internal void Activate() => Volatile.Write(ref _references, 1);

    private ObjectDisposedException ReportMisuse(string message)
    {
        _pool.Latch.Fail(new BrokenInvariantException(message));
        return new ObjectDisposedException(nameof(SharedBuffer), message);
    }
}
