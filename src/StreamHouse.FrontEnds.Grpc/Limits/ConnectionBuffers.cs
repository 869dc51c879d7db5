using System.Buffers;
using System.Collections.Concurrent;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using StreamHouse.Services.Listening;

namespace StreamHouse.FrontEnds.Grpc.Limits;

/// <summary>
/// Limits the memory of all connections together: requests that are arriving or unread, responses that wait for the network, and the calls
/// themselves. Above the limit, it closes the connection that holds the most. See docs/internals/decisions/0019.
/// </summary>
internal sealed class ConnectionBuffers(GrpcOptions options, ILoggerFactory logs)
{
    // Operators filter the log by this category.
    private readonly ILogger _log = logs.CreateLogger("StreamHouse.Server.Grpc.Limits.ConnectionBuffers");

    private readonly Lock _closing = new();
    private readonly ConcurrentDictionary<ConnectionPool, ConnectionContext> _connections = new();
    private long _bytes;

    /// <summary>The bytes that all connections hold.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Serves a connection. Kestrel takes the buffers of all its streams from a pool that counts them.</summary>
    public async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        MemoryPool<byte> blocks = connection.Features.Get<IMemoryPoolFeature>()?.MemoryPool ?? MemoryPool<byte>.Shared;
        using ConnectionPool pool = new(this, (blocks as SocketBlocks)?.Small ?? blocks);
        connection.Features.Set<IMemoryPoolFeature>(pool);
        connection.Features.Set(pool);
        _connections[pool] = connection;
        try
        {
            await next(connection);
        }
        finally
        {
            pool.Close();
            _connections.TryRemove(pool, out _);
        }
    }

    /// <summary>Counts bytes. They are negative if they were freed.</summary>
    public void Add(long bytes)
    {
        if (Interlocked.Add(ref _bytes, bytes) > options.BuffersBytesMax && bytes > 0)
        {
            CloseLargest();
        }
    }

    private void CloseLargest()
    {
        lock (_closing)
        {
            while (Bytes > options.BuffersBytesMax && _connections.Keys.MaxBy(static p => p.Bytes) is { } largest)
            {
                if (_connections.TryRemove(largest, out ConnectionContext? connection))
                {
                    long bytes = largest.Close();
                    Log.ConnectionClosed(_log, connection.RemoteEndPoint, bytes, options.BuffersBytesMax);

                    // The caller may hold locks of Kestrel.
                    ThreadPool.UnsafeQueueUserWorkItem(static c => c.Abort(), connection, preferLocal: false);
                }
            }
        }
    }
}
