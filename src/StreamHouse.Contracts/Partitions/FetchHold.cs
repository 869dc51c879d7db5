using StreamHouse.Contracts.Buffers;

namespace StreamHouse.Contracts.Partitions;

/// <summary>
/// Counts the buffers that one fetch with a budget holds while it reads. A buffer counts with its full size, unless another answer already uses it.
/// For one reader.
/// </summary>
/// <param name="bytesMax">The bytes reserved for the fetch.</param>
internal sealed class FetchHold(int bytesMax) : IDisposable
{
    private const int CopiedBytesMax = 16 << 10;
    private const int FirstCopyBytes = 64 << 10;
    private const int CopyBytes = 1 << 20;

    private SharedBuffer? _copy;
    private int _copied;

    /// <summary>
    /// Supplies buffers for copies of small batches. Null if none are copied. Among many partitions, each batch of one lies in another slab, so a few
    /// would use up the reservation.
    /// </summary>
    public BufferPool? Copies { get; init; }

    /// <summary>Bytes held. The budget is charged with them.</summary>
    public long Bytes { get; private set; }

    /// <summary>How many more bytes the fetch may hold. At zero it may only use buffers that other answers already hold.</summary>
    public int Room => (int)Math.Clamp(bytesMax - Bytes, 0, bytesMax);

    /// <summary>Whether the reservation, and not the limits of the request, ended the read.</summary>
    public bool IsCut { get; private set; }

    /// <summary>Whether the fetch may take one more batch of a tail. If not, sets <see cref="IsCut"/>.</summary>
    public bool MayTake(BufferSlice batch) => Room > 0 || batch.Owner.IsInAnswer || (IsCopied(batch) && Fits(batch)) || Cut();

    /// <summary>Adds a copy of a tail's batch to a response. Returns false if the response should refer to the batch itself.</summary>
    public bool TryAddCopy(PartitionFetch fetch, BufferSlice batch)
    {
        if (!IsCopied(batch))
        {
            return false;
        }
        if (_copy is null || !Fits(batch))
        {
            SharedBuffer next = Copies!.Rent(_copy is null ? FirstCopyBytes : Math.Min(2 * _copy.Capacity, CopyBytes));
            _copy?.Release();
            (_copy, _copied) = (next, 0);
        }
        BufferSlice copy = new(_copy, _copied, batch.Length);
        batch.Span.CopyTo(copy.Span);
        _copied += batch.Length;
        if (!fetch.TryExtend(copy))
        {
            _copy.Retain();
            fetch.Add(copy);
        }
        return true;
    }

    /// <summary>Notes that the reservation is used up.</summary>
    /// <returns>Always false.</returns>
    public bool Cut()
    {
        IsCut = true;
        return false;
    }

    /// <summary>Counts a buffer.</summary>
    public void Enter(SharedBuffer buffer) => Bytes += buffer.EnterAnswer();

    /// <summary>Counts pinned pages.</summary>
    public void Enter(int bytes) => Bytes += bytes;

    /// <summary>Subtracts released bytes.</summary>
    public void Leave(long bytes) => Bytes -= bytes;

    /// <summary>Ends the read. The response keeps its own references.</summary>
    public void Dispose()
    {
        _copy?.Release();
        _copy = null;
    }

    // Readers at the end of the log need only the newest slabs, and share them.
    private bool IsCopied(BufferSlice batch) =>
        Copies is not null && batch.Length < CopiedBytesMax && Bytes >= bytesMax / 8 && !batch.Owner.IsInAnswer;

    private bool Fits(BufferSlice batch) => _copied + batch.Length <= _copy?.Capacity;
}
