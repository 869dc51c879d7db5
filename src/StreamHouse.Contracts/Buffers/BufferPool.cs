using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Contracts.Buffers;

/// <summary>
/// A pool of pinned arrays in power-of-two sizes from 4 KiB to 128 MiB. Returned arrays are pooled while all arrays, rented and idle, stay within
/// <c>bytesMax</c>. Above it, renting still works and first drops idle arrays of other sizes. <see cref="DropIdle"/> drops arrays that have been idle
/// for a while. Dropped arrays are garbage collected.
/// </summary>
public sealed class BufferPool
{
    private const int SmallestShift = 12;
    private const int LargestShift = 27;
    private const int AlignedBytesMin = 64 * 1024;

    // Touching a huge page again takes milliseconds in a virtual machine. A producer that writes in bursts would pay that each time.
    private const int ArenaIdleCalls = 6;

    private readonly Stack<SharedBuffer>[] _idle = new Stack<SharedBuffer>[LargestShift - SmallestShift + 1];
    private readonly int[] _unused = new int[LargestShift - SmallestShift + 1];
    private readonly long _bytesMax;
    private readonly Action<Memory<byte>>? _freeing;
    private long _bytes;
    private int _idleCalls;

    /// <param name="bytesMax">The limit in bytes of rented and idle arrays up to which arrays are pooled; at least 0.</param>
    /// <param name="freeing">
    /// Gets each dropped array and can give its memory back to the operating system. Without it that waits for a garbage collection.
    /// </param>
    public BufferPool(long bytesMax, Action<Memory<byte>>? freeing = null)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(bytesMax);
        _bytesMax = bytesMax;
        _freeing = freeing;
        for (int i = 0; i < _idle.Length; i++)
        {
            _idle[i] = new Stack<SharedBuffer>();
        }
    }

    /// <summary>Fails when a buffer is used after its last release, because its memory may have another owner by then.</summary>
    public FailureLatch Latch { get; init; } = new();

    /// <summary>Null if each buffer is an array of its own.</summary>
    internal HugePageArena? Arena { get; init; }

    /// <summary>The size in bytes of all arrays, rented and idle.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>The largest buffer that can be rented, in bytes.</summary>
    public static int RentBytesMax => 1 << LargestShift;

    /// <summary>Rents a buffer of at least <paramref name="bytes"/>. The caller holds its only reference. The content is arbitrary.</summary>
    /// <param name="bytes">1 to <see cref="RentBytesMax"/>.</param>
    public SharedBuffer Rent(int bytes)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(bytes);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(bytes, RentBytesMax);
        int shift = ShiftOf(bytes);
        if (!TryTakeIdle(shift, out SharedBuffer? buffer))
        {
            MakeRoom(1 << shift);
            buffer = new SharedBuffer(this, ArenaOf(1 << shift)?.Take() ?? Allocate(1 << shift));
        }
        buffer.Activate();
        return buffer;
    }

    /// <summary>Drops the arrays that were idle all the time since the last call. For huge pages, only every few calls count.</summary>
    public void DropIdle()
    {
        bool sparesArena = Interlocked.Increment(ref _idleCalls) % ArenaIdleCalls != 0;
        for (int i = 0; i < _idle.Length; i++)
        {
            if (sparesArena && ArenaOf(1 << (i + SmallestShift)) is not null)
            {
                continue;
            }
            int unused;
            lock (_idle[i])
            {
                unused = _unused[i];
                _unused[i] = _idle[i].Count - unused;
            }
            for (; unused > 0 && TryTakeIdle(i + SmallestShift, out SharedBuffer? buffer); unused--)
            {
                Drop(buffer);
            }
        }
    }

    internal void Return(SharedBuffer buffer)
    {
        if (Interlocked.Read(ref _bytes) > _bytesMax)
        {
            Drop(buffer);
            return;
        }
        Stack<SharedBuffer> idle = _idle[ShiftOf(buffer.Capacity) - SmallestShift];
        lock (idle)
        {
            idle.Push(buffer);
        }
    }

    private void MakeRoom(int bytes)
    {
        long all = Interlocked.Add(ref _bytes, bytes);
        for (int shift = LargestShift; shift >= SmallestShift && all > _bytesMax; shift--)
        {
            while (all > _bytesMax && TryTakeIdle(shift, out SharedBuffer? idle))
            {
                all = Drop(idle);
            }
        }
    }

    /// <returns>The size in bytes of all remaining arrays.</returns>
    private long Drop(SharedBuffer buffer)
    {
        if (ArenaOf(buffer.Capacity) is { } arena)
        {
            arena.Free(buffer.Segment);
        }
        else
        {
            _freeing?.Invoke(buffer.Memory);
        }
        return Interlocked.Add(ref _bytes, -buffer.Capacity);
    }

    private HugePageArena? ArenaOf(int bytes) => bytes == HugePageArena.BufferBytes ? Arena : null;

    private bool TryTakeIdle(int shift, [NotNullWhen(true)] out SharedBuffer? buffer)
    {
        Stack<SharedBuffer> idle = _idle[shift - SmallestShift];
        lock (idle)
        {
            bool found = idle.TryPop(out buffer);
            _unused[shift - SmallestShift] = Math.Min(_unused[shift - SmallestShift], idle.Count);
            return found;
        }
    }

    // A disk can fill an aligned buffer without a copy. For small buffers, the alignment would waste too much memory.
    private static ArraySegment<byte> Allocate(int bytes) =>
        bytes >= AlignedBytesMin ? AlignedMemory.Allocate(bytes) : GC.AllocateUninitializedArray<byte>(bytes, pinned: true);

    private static int ShiftOf(int bytes) => Math.Max(SmallestShift, BitOperations.Log2((uint)Math.Max(bytes, 1) - 1) + 1);
}
