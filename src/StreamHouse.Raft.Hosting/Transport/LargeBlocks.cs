using System.Buffers;
using Microsoft.AspNetCore.Connections.Features;

namespace StreamHouse.Raft.Hosting.Transport;

/// <summary>The memory of Kestrel's pipes. With its usual blocks of 4 KiB, one object would need more arrays than the shared pool keeps.</summary>
internal sealed class LargeBlocks : MemoryPool<byte>, IMemoryPoolFeature
{
    private const int BlockBytes = 64 << 10;

    public static LargeBlocks Instance { get; } = new();

    public MemoryPool<byte> MemoryPool => this;

    public override int MaxBufferSize => BlockBytes;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1) => Shared.Rent(Math.Max(minBufferSize, BlockBytes));

    protected override void Dispose(bool disposing)
    {
        // The blocks belong to the shared pool.
    }
}
