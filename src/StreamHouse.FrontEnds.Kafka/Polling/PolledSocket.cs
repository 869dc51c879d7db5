using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace StreamHouse.FrontEnds.Kafka.Polling;

/// <summary>
/// A connected socket on an event loop. Allows one receive and one send at the same time. May be closed at any time from any thread.
/// </summary>
internal sealed class PolledSocket : IDisposable
{
    // How long a bulk thread waits for its client. Then the event loop takes over again.
    private const int BulkWaitMilliseconds = 5;

    private readonly Socket _socket;
    private readonly SafeSocketHandle _handle;
    private readonly EventLoop _loop;
    private readonly int _descriptor;
    private readonly Readiness _readable = new();
    private readonly Readiness _writable = new();
    private bool _isWatched;
    private volatile bool _isStopped;
    private int _disposed;

    /// <param name="socket">The socket, which this instance owns from now on.</param>
    /// <param name="loop">The event loop.</param>
    public PolledSocket(Socket socket, EventLoop loop)
    {
        _socket = socket;
        _handle = socket.SafeHandle;
        _loop = loop;
        _descriptor = (int)_handle.DangerousGetHandle();
    }

    /// <summary>Tells the socket from others with the same file descriptor. Only the event loop sets it.</summary>
    public int Generation { get; set; }

    /// <summary>The underlying socket. Do not receive, send or close through it.</summary>
    public Socket Socket => _socket;

    /// <summary>
    /// Completes when there is data to receive or the client has stopped sending. Resumes on the event loop, unless data was already available.
    /// </summary>
    /// <returns>Zero.</returns>
    /// <exception cref="IOException">The socket cannot be watched.</exception>
    /// <exception cref="ObjectDisposedException">The socket was closed locally.</exception>
    public ValueTask<int> WaitReadableAsync() => WaitAsync(_readable, onPool: false);

    /// <summary>Completes when there may be data to receive. Resumes on the pool.</summary>
    /// <returns>Zero.</returns>
    public ValueTask<int> WaitReadableOnPoolAsync() => WaitAsync(_readable, onPool: true);

    /// <summary>Completes when there may be room to send. Resumes on the pool. A bulk thread first waits for a moment itself.</summary>
    /// <returns>Zero.</returns>
    public ValueTask<int> WaitWritableOnPoolAsync() =>
        BulkThread.IsCurrent && SocketCalls.WaitForOne(_descriptor, SocketCalls.Writable, BulkWaitMilliseconds)
            ? new ValueTask<int>(0)
            : WaitAsync(_writable, onPool: true);

    /// <summary>Lets the loop's bulk thread prepare for the client's next request, wait a moment for it, and resume the receiver.</summary>
    /// <param name="prepare">Must not throw.</param>
    /// <returns>False if the bulk thread has other work.</returns>
    public bool TryExpectRequest(Action prepare) => _loop.Bulk.TryRun(() =>
    {
        // A request that began on another thread would repeat the preparation.
        bool isClaimed = _readable.TryClaim();
        prepare();
        if (isClaimed)
        {
            _readable.EndClaim(SocketCalls.WaitForOne(_descriptor, SocketCalls.Readable, BulkWaitMilliseconds));
        }
    });

    /// <summary>Receives the available data without waiting.</summary>
    /// <returns>Number of bytes; 0 if the client will send no more; negative if no data is available.</returns>
    /// <exception cref="IOException">The connection broke.</exception>
    /// <exception cref="ObjectDisposedException">The socket was closed locally.</exception>
    public int TryReceive(Span<byte> buffer)
    {
        _readable.Tried();
        int received = _isStopped && Volatile.Read(ref _disposed) == 0 ? 0 : SocketCalls.Receive(_handle, buffer);
        if (received == buffer.Length || received == 0)
        {
            _readable.Set();
        }
        return received;
    }

    /// <summary>Makes <see cref="TryReceive"/> return 0. A shutdown would make the kernel reset the connection when more data arrives.</summary>
    public void StopReceiving()
    {
        _isStopped = true;
        _readable.Signal(mayRun: false);
    }

    /// <summary>Receives at least one byte, also after <see cref="StopReceiving"/>. Returns 0 if the client will send no more.</summary>
    public async ValueTask<int> ReceiveLateAsync(Memory<byte> buffer)
    {
        while (true)
        {
            _readable.Tried();
            if (SocketCalls.Receive(_handle, buffer.Span) is >= 0 and int received)
            {
                return received;
            }
            await WaitReadableOnPoolAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Sends as much as the socket accepts without waiting.</summary>
    /// <param name="pieces">The bytes to send. They must be pinned.</param>
    /// <param name="hasMore">Whether another send follows at once, so that both can share a packet.</param>
    /// <returns>Number of bytes sent; negative if there is no room.</returns>
    /// <exception cref="IOException">The connection broke.</exception>
    /// <exception cref="ObjectDisposedException">The socket was closed locally.</exception>
    public int TrySend(ReadOnlySpan<SocketCalls.Piece> pieces, bool hasMore = false)
    {
        _writable.Tried();
        return SocketCalls.Send(_handle, pieces, hasMore);
    }

    /// <summary>Does the same for the next bytes of a pipe, which has them all. The socket takes its pages without a copy.</summary>
    public int TrySend(SafeHandle pipe, int bytes)
    {
        if (_socket.Blocking)
        {
            _socket.Blocking = false;
        }
        _writable.Tried();
        return SocketCalls.Splice(pipe, _handle, bytes);
    }

    /// <summary>Closes the socket. Waiting users notice at their next attempt.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _disposed, 1) == 0)
        {
            // Remove it before closing, so that it gets no events of the next socket with this file descriptor. Remove it again afterwards, in case
            // it was being added meanwhile.
            _loop.Remove(this, _descriptor);
            _socket.Dispose();
            _loop.Remove(this, _descriptor);
            _readable.End(mayRun: false);
            _writable.End(mayRun: false);
        }
    }

    /// <summary>Handles events from the event loop.</summary>
    public void Signal(uint events)
    {
        if ((events & SocketCalls.Ended) != 0)
        {
            _writable.End(mayRun: true);
        }
        else if ((events & SocketCalls.Writable) != 0)
        {
            _writable.Signal(mayRun: true);
        }
        if ((events & (SocketCalls.Ended | SocketCalls.ReadEnded)) != 0)
        {
            _readable.End(mayRun: true);
        }
        else if ((events & SocketCalls.Readable) != 0)
        {
            _readable.Signal(mayRun: true);
        }
    }

    private ValueTask<int> WaitAsync(Readiness direction, bool onPool)
    {
        ValueTask<int> wait = direction.WaitAsync(onPool);
        if (!_isWatched)
        {
            // Start watching only now, so that the first request starts on the loop even if it has already arrived.
            _isWatched = true;
            Watch();
        }
        return wait;
    }

    private void Watch()
    {
        bool isHeld = false;
        try
        {
            _handle.DangerousAddRef(ref isHeld);
            _loop.Add(this, _descriptor);
        }
        catch (IOException)
        {
            _loop.Remove(this, _descriptor);
            throw;
        }
        finally
        {
            if (isHeld)
            {
                _handle.DangerousRelease();
            }
        }
    }
}
