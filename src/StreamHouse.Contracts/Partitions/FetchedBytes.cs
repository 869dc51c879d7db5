using System.Buffers;
using StreamHouse.Contracts.Buffers;

namespace StreamHouse.Contracts.Partitions;

/// <summary>The fetched batches of a partition in contiguous memory. Copies them only if the broker returned several pieces.</summary>
public readonly struct FetchedBytes : IDisposable
{
    private readonly byte[]? _rented;

    /// <summary>Takes the batches of a fetch, which must outlive this value.</summary>
    public FetchedBytes(PartitionFetch fetch)
    {
        ArgumentNullException.ThrowIfNull(fetch);
        if (fetch.Slices.Count == 1)
        {
            Memory = fetch.Slices[0].Memory;
            return;
        }
        _rented = ArrayPool<byte>.Shared.Rent(fetch.Bytes);
        int at = 0;
        foreach (BufferSlice slice in fetch.Slices)
        {
            slice.Span.CopyTo(_rented.AsSpan(at));
            at += slice.Length;
        }
        Memory = _rented.AsMemory(0, at);
    }

    /// <summary>The batches.</summary>
    public ReadOnlyMemory<byte> Memory { get; }

    /// <summary>Returns the copy to its pool.</summary>
    public void Dispose()
    {
        if (_rented is not null)
        {
            ArrayPool<byte>.Shared.Return(_rented);
        }
    }
}
