using System.Buffers;
using Microsoft.AspNetCore.Connections.Features;

namespace StreamHouse.FrontEnds.Grpc.Limits;

/// <summary>Counts the buffers that one connection takes from Kestrel's pool. Thread-safe.</summary>
internal sealed class ConnectionPool(ConnectionBuffers all, MemoryPool<byte> kestrel) : MemoryPool<byte>, IMemoryPoolFeature
{
    // The count stays negative, even if buffers are rented or returned after Close.
    private const long Closed = long.MinValue / 2;

    private long _bytes;

    /// <summary>The bytes that the connection holds. Negative after <see cref="Close"/>.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    public MemoryPool<byte> MemoryPool => this;

    public override int MaxBufferSize => kestrel.MaxBufferSize;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
    {
        IMemoryOwner<byte> block = kestrel.Rent(minBufferSize);
        Add(block.Memory.Length);
        return new CountedBlock(this, block);
    }

    /// <summary>Counts bytes. They are negative if they were freed.</summary>
    public void Add(int bytes)
    {
        if (Interlocked.Add(ref _bytes, bytes) >= 0)
        {
            all.Add(bytes);
        }
    }

    /// <summary>Stops counting, because the connection ends. Returns the bytes that it held.</summary>
    public long Close()
    {
        long held = Math.Max(0, Interlocked.Exchange(ref _bytes, Closed));
        all.Add(-held);
        return held;
    }

    // Kestrel's pool serves other connections too.
    protected override void Dispose(bool disposing)
    {
    }

    private sealed class CountedBlock(ConnectionPool pool, IMemoryOwner<byte> block) : IMemoryOwner<byte>
    {
        public Memory<byte> Memory => block.Memory;

        public void Dispose()
        {
            pool.Add(-block.Memory.Length);
            block.Dispose();
        }
    }
}
