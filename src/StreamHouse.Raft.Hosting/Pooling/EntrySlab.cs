using System.Buffers;
using System.Runtime.InteropServices;
using StreamHouse.Raft.Logs;

namespace StreamHouse.Raft.Hosting.Pooling;

/// <summary>One use of a pooled array, with a count of its references. It refuses any access after the last release. Thread-safe.</summary>
/// <param name="array">Pinned.</param>
/// <param name="onFree">Gets the array after the last release.</param>
internal sealed class EntrySlab(byte[] array, Action<byte[]> onFree) : MemoryManager<byte>
{
    private int _references = 1;

    /// <summary>Returns null for memory of the heap, which needs no references.</summary>
    public static EntrySlab? Of(ReadOnlyMemory<byte> data) => MemoryMarshal.TryGetMemoryManager(data, out EntrySlab? slab) ? slab : null;

    /// <summary>Returns the array behind memory of a slab, for a socket. It is valid only while the caller holds a reference.</summary>
    public static ArraySegment<byte> SegmentOf(ReadOnlyMemory<byte> data) =>
        MemoryMarshal.TryGetMemoryManager(data, out EntrySlab? slab, out int start, out int length)
            ? new(slab.GetArray(), start, length)
            : throw new ArgumentException("The memory is not in a slab.", nameof(data));

    public static void RetainAll(ReadOnlySpan<Entry> entries)
    {
        foreach (ref readonly Entry entry in entries)
        {
            Of(entry.Data)?.Retain();
        }
    }

    public static void ReleaseAll(ReadOnlySpan<Entry> entries)
    {
        foreach (ref readonly Entry entry in entries)
        {
            Of(entry.Data)?.Release();
        }
    }

    public void Retain() => Invariant.Check(Interlocked.Increment(ref _references) > 1, "Only the holder of an entry adds a reference.");

    public void Release()
    {
        int left = Interlocked.Decrement(ref _references);
        Invariant.Check(left >= 0, "Each reference to an entry is released once.");
        if (left == 0)
        {
            onFree(array);
        }
    }

    public override Span<byte> GetSpan() => GetArray();

    /// <summary>A pin is a reference. So a state machine can keep an entry without knowing this type.</summary>
    public override unsafe MemoryHandle Pin(int elementIndex = 0)
    {
        Retain();
        return new((void*)Marshal.UnsafeAddrOfPinnedArrayElement(array, elementIndex), pinnable: this);
    }

    public override void Unpin() => Release();

    protected override void Dispose(bool disposing)
    {
        // The last release returns the array.
    }

    private byte[] GetArray()
    {
        Invariant.Check(Volatile.Read(ref _references) > 0, "No entry is read after its release.");
        return array;
    }
}
