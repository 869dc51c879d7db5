using System.Numerics;

namespace StreamHouse.Broker.Compaction.Spilling;

/// <summary>Chooses the number of bins and the size of their blocks, and divides the memory of the key map among the steps of a spill.</summary>
internal sealed class SpillMemory
{
    // A bin is meant to have one dirty key for this many bytes. Then the longest keys fit, and short ones stay in the processor's cache.
    private const int BytesPerKey = 256;

    // A block must hold the longest entry. Blocks below a page are only for memory of a few KiB.
    private const int BlockBytesMin = 256;
    private const int PageBytes = 4 << 10;
    private const int BlockBytesMax = 64 << 10;

    private readonly Memory<byte> _memory;

    /// <param name="memory">At least 1 KiB.</param>
    /// <param name="dirtyKeysMax">The dirty records have no more keys than this.</param>
    public SpillMemory(Memory<byte> memory, long dirtyKeysMax)
    {
        _memory = memory;
        int half = memory.Length / 2;
        int binsMax = half / Math.Clamp(memory.Length / 64, BlockBytesMin, PageBytes);
        Bins = (int)Math.Clamp(1 + (dirtyKeysMax / (memory.Length / BytesPerKey)), 2, binsMax);
        BlockBytes = 1 << BitOperations.Log2((uint)Math.Min(half / Bins, BlockBytesMax));
    }

    /// <summary>The number of bins, at least two. One block for each takes at most half of the memory.</summary>
    public int Bins { get; }

    public int BlockBytes { get; }

    /// <summary>The size of the whole memory.</summary>
    public int Bytes => _memory.Length;

    /// <summary>The buffer for one block. <paramref name="index"/> is below <see cref="Bins"/>.</summary>
    public Memory<byte> Block(int index) => _memory.Slice(index * BlockBytes, BlockBytes);

    /// <summary>The memory that is left beside the first blocks.</summary>
    public Memory<byte> After(int blocks) => _memory[(blocks * BlockBytes)..];
}
