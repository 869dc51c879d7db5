using System.Buffers;
using System.Collections.Concurrent;
using Microsoft.AspNetCore.Connections;

namespace StreamHouse.Services.Listening;

/// <summary>
/// The buffers of Kestrel's sockets. Kestrel makes two system calls to fill each of its own, which have 4 KiB. An idle connection holds none.
/// Thread-safe.
/// </summary>
/// <param name="small">Kestrel's own pool. This object disposes of it.</param>
internal sealed class SocketBlocks(MemoryPool<byte> small) : MemoryPool<byte>
{
    public const int BlockBytes = 64 * 1024;

    /// <summary>Further buffers are small, so that slow clients cannot hold much memory.</summary>
    public const int BlocksMax = 48;

    private readonly ConcurrentQueue<Block> _idle = new();
    private int _blocks;

    /// <summary>The pool for the buffers of calls. A connection can have many calls, and each may hold one for long.</summary>
    public MemoryPool<byte> Small => small;

    public override int MaxBufferSize => small.MaxBufferSize;

    /// <summary>Wraps the pools of Kestrel, whose services must be registered already.</summary>
    public static void AddTo(IServiceCollection services)
    {
        if (services.LastOrDefault(static s => s.ServiceType == typeof(IMemoryPoolFactory<byte>))?.ImplementationFactory is { } kestrel)
        {
            services.AddSingleton<IMemoryPoolFactory<byte>>(provider => new Factory((IMemoryPoolFactory<byte>)kestrel(provider)));
        }
    }

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1) =>
        _idle.TryDequeue(out Block? idle) ? idle
        : Volatile.Read(ref _blocks) < BlocksMax && Interlocked.Increment(ref _blocks) <= BlocksMax ? new Block(_idle) : small.Rent(minBufferSize);

    protected override void Dispose(bool disposing) => small.Dispose();

    private sealed class Factory(IMemoryPoolFactory<byte> kestrel) : IMemoryPoolFactory<byte>
    {
        public MemoryPool<byte> Create(MemoryPoolOptions? options = null) => new SocketBlocks(kestrel.Create(options));
    }

    private sealed class Block(ConcurrentQueue<Block> idle) : IMemoryOwner<byte>
    {
        public Memory<byte> Memory { get; } = GC.AllocateUninitializedArray<byte>(BlockBytes, pinned: true);

        public void Dispose() => idle.Enqueue(this);
    }
}
