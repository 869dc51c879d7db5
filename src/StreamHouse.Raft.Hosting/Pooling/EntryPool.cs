using System.Runtime.InteropServices;

namespace StreamHouse.Raft.Hosting.Pooling;

/// <summary>The memory of a managed host's entries (docs/internals/raft-hosting.md). Thread-safe.</summary>
/// <remarks>Each leading node has its own series of slabs, because its entries are compacted together.</remarks>
internal sealed class EntryPool(PoolOptions options)
{
    /// <summary>An idle group keeps its last small entries for ever, so those must hold no slab.</summary>
    public const int PooledBytesMin = 64;

    private readonly Lock _lock = new();
    private readonly Dictionary<NodeId, (EntrySlab? Slab, int Used)> _series = [];
    private readonly Stack<byte[]> _idle = [];
    private int _slabsInUse;

    public int SlabsInUse => Volatile.Read(ref _slabsInUse);

    /// <summary>Whether memory of this size gets an array of its own, which is not reused.</summary>
    public bool IsOversized(int bytes) => bytes > options.SlabBytes;

    /// <summary>Returns memory with one reference. It comes from the heap if no slab is free, because only further entries can free one.</summary>
    public Memory<byte> Rent(NodeId leader, int bytes) => TryCut(leader, bytes, wastedBytesMax: int.MaxValue) ?? GC.AllocateUninitializedArray<byte>(bytes);

    /// <summary>Returns memory of a slab for a whole frame, with one reference.</summary>
    /// <returns>Null if no slab is free, or if over a quarter of the open one would stay empty. The frame's entries may then fill it one by one.</returns>
    public Memory<byte>? TryRentFrame(NodeId leader, int bytes) => TryCut(leader, bytes, wastedBytesMax: options.SlabBytes / 4);

    /// <summary>Lets the last slab of a node return, because that node is no longer a peer.</summary>
    public void EndSeries(NodeId leader)
    {
        lock (_lock)
        {
            _series.Remove(leader, out (EntrySlab? Slab, int Used) last);
            last.Slab?.Release();
        }
    }

    private Memory<byte>? TryCut(NodeId leader, int bytes, int wastedBytesMax)
    {
        if (bytes < PooledBytesMin)
        {
            return null;
        }
        if (IsOversized(bytes))
        {
            return new EntrySlab(GC.AllocateUninitializedArray<byte>(bytes, pinned: true), Drop).Memory;
        }
        lock (_lock)
        {
            ref (EntrySlab? Slab, int Used) open = ref CollectionsMarshal.GetValueRefOrAddDefault(_series, leader, out _);
            if (open.Slab is null || open.Used + bytes > options.SlabBytes)
            {
                if (open.Slab is not null && options.SlabBytes - open.Used > wastedBytesMax)
                {
                    return null;
                }
                open.Slab?.Release();
                open = (_slabsInUse < options.SlabsMax ? TakeSlab() : null, 0);
            }
            open.Slab?.Retain();
            open.Used += bytes;
            return open.Slab?.Memory.Slice(open.Used - bytes, bytes);
        }
    }

    private EntrySlab TakeSlab()
    {
        _slabsInUse++;
        return new(_idle.TryPop(out byte[]? array) ? array : GC.AllocateUninitializedArray<byte>(options.SlabBytes, pinned: true), Return);
    }

    private void Drop(byte[] array)
    {
        options.OnFree?.Invoke(array);
        options.FreePages?.Invoke(array);
    }

    private void Return(byte[] array)
    {
        options.OnFree?.Invoke(array);
        lock (_lock)
        {
            _slabsInUse--;
            _idle.Push(array);
        }
    }
}

/// <summary>The size of an <see cref="EntryPool"/>.</summary>
/// <param name="SlabBytes">A larger entry gets an array of its own.</param>
/// <param name="SlabsMax">Limits the memory that a few old entries can hold.</param>
/// <param name="OnFree">Sees each released array. The simulation overwrites it.</param>
/// <param name="FreePages">Gives a released array of one entry back to the system. The collector would wait until many of them are dead.</param>
internal sealed record PoolOptions(
    int SlabBytes = (2 << 20) + 4096, int SlabsMax = 64, Action<byte[]>? OnFree = null, Action<Memory<byte>>? FreePages = null)
{
    /// <summary>Limits the slabs to a twelfth of the heap, because the pool keeps all that it has ever needed at once.</summary>
    public PoolOptions Within(long heapBytes) => this with { SlabsMax = (int)Math.Min(SlabsMax, heapBytes / 12 / SlabBytes) };
}
