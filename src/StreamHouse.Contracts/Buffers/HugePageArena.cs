using System.Numerics;
using System.Runtime.CompilerServices;

namespace StreamHouse.Contracts.Buffers;

/// <summary>
/// Cuts a pool's buffers of 1 MiB from huge pages. A disk fills such a buffer in one piece, instead of 256. Two buffers share a page, which is freed
/// with the second of them. Thread-safe.
/// </summary>
/// <param name="allocate">Returns pinned memory that begins at a huge page.</param>
/// <param name="freeing">Gives unused memory back to the operating system.</param>
/// <param name="preparing">Gets the page of the next buffer. Its first use would otherwise stall an append for milliseconds.</param>
internal sealed class HugePageArena(Func<int, ArraySegment<byte>> allocate, Action<Memory<byte>>? freeing, Action<Memory<byte>>? preparing = null)
{
    public const int BufferBytes = AlignedMemory.HugePageBytes / 2;

    // Aligning an array wastes the addresses of one page.
    private const int BuffersPerChunk = 16;
    private const uint AllFree = (1u << BuffersPerChunk) - 1;

    private readonly Lock _lock = new();

    // Weak, so that buffers which are never freed are still collected.
    private readonly ConditionalWeakTable<byte[], Chunk> _chunks = [];
    private readonly List<Chunk> _withRoom = [];

    public ArraySegment<byte> Take()
    {
        lock (_lock)
        {
            if (_withRoom.Count == 0)
            {
                _withRoom.Add(new Chunk(allocate(BuffersPerChunk * BufferBytes)));
                _chunks.Add(_withRoom[0].Memory.Array!, _withRoom[0]);
            }
            Chunk chunk = _withRoom.FindLast(static c => c.Halves != 0) ?? _withRoom[^1];
            int index = BitOperations.TrailingZeroCount(chunk.Halves != 0 ? chunk.Halves : chunk.Free);
            chunk.Free &= ~(1u << index);
            if (chunk.Free == 0)
            {
                _withRoom.Remove(chunk);
            }
            else if (chunk.Halves == 0 && chunk == _withRoom[^1])
            {
                preparing?.Invoke(chunk.Memory.Slice(BitOperations.TrailingZeroCount(chunk.Free) * BufferBytes, AlignedMemory.HugePageBytes));
            }
            return chunk.Memory.Slice(index * BufferBytes, BufferBytes);
        }
    }

    public void Free(ArraySegment<byte> buffer)
    {
        lock (_lock)
        {
            Chunk chunk = _chunks.GetValue(buffer.Array!, static _ => throw new ArgumentException("The buffer is from elsewhere."));
            int index = (buffer.Offset - chunk.Memory.Offset) / BufferBytes;
            if (chunk.Free == 0)
            {
                _withRoom.Add(chunk);
            }
            chunk.Free |= 1u << index;
            if ((chunk.Free & (1u << (index ^ 1))) != 0)
            {
                freeing?.Invoke(chunk.Memory.Slice((index & ~1) * BufferBytes, AlignedMemory.HugePageBytes));
            }
            if (chunk.Free == AllFree)
            {
                _chunks.Remove(buffer.Array!);
                _withRoom.Remove(chunk);
            }
        }
    }

    private sealed class Chunk(ArraySegment<byte> memory)
    {
        public ArraySegment<byte> Memory => memory;

        /// <summary>One bit for each buffer.</summary>
        public uint Free { get; set; } = AllFree;

        /// <summary>The free buffers whose page is in use. They cost no more memory.</summary>
        public uint Halves => Free & ~(((Free & 0x5555) << 1) | ((Free >> 1) & 0x5555));
    }
}
