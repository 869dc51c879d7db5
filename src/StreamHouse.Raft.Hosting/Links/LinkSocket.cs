using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace StreamHouse.Raft.Hosting.Links;

/// <summary>The TCP connection below TLS. One system call moves many TLS records. For one reader and one writer at a time.</summary>
/// <remarks>A failure throws nothing, because an election must not wait for exceptions. Reads then see the end, and writes are dropped.</remarks>
internal sealed class LinkSocket : NetworkStream
{
    private const int BufferBytesMin = 2 << 10;
    private const int BufferBytesMax = 128 << 10;

    private readonly CancellationTokenRegistration _revocation;
    private byte[] _received = new byte[BufferBytesMin];
    private byte[] _gathered = new byte[BufferBytesMin];
    private int _start;
    private int _end;
    private int _gatheredBytes;
    private bool _hasHeard;
    private volatile bool _hasEnded;

    /// <param name="socket">A connected socket. This object disposes it.</param>
    /// <param name="revoked">Breaks the connection.</param>
    public LinkSocket(Socket socket, CancellationToken revoked)
        : base(socket, ownsSocket: true)
    {
        (socket.NoDelay, socket.Blocking) = (true, false);
        (Local, Remote) = ((IPEndPoint)socket.LocalEndPoint!, (IPEndPoint)socket.RemoteEndPoint!);
        _revocation = revoked.UnsafeRegister(static broken => ((LinkSocket)broken!).Break(), this);
    }

    public IPEndPoint Local { get; }

    public IPEndPoint Remote { get; }

    /// <summary>Whether a read waits in the kernel, and so never leaves its <see cref="OwnThread"/>.</summary>
    public bool Blocks { get; set; }

    /// <summary>Waits for the next byte, and leaves it in the stream. Returns -1 at the end.</summary>
    public async ValueTask<int> PeekAsync() => await ReadAsync(Memory<byte>.Empty) == 0 && _start < _end ? _received[_start] : -1;

    /// <summary>Whether bytes have arrived since the last call, or wait for a busy reader. For any thread.</summary>
    public bool HasHeard()
    {
        try
        {
            return Interlocked.Exchange(ref _hasHeard, false) || Socket.Available > 0;
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            return false;
        }
    }

    /// <summary>Ends the connection, and wakes its reader and its writer. For any thread.</summary>
    public void Break()
    {
        _hasEnded = true;
        try
        {
            Socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // It has ended already.
        }
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _start < _end || _hasEnded ? new(Take(buffer.Span)) : ReceiveAndTakeAsync(buffer, cancellationToken);

    /// <summary>Only gathers the bytes, unless that makes them many.</summary>
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_gatheredBytes + buffer.Length > _gathered.Length)
        {
            Array.Resize(ref _gathered, 2 * (_gatheredBytes + buffer.Length));
        }
        buffer.CopyTo(_gathered.AsMemory(_gatheredBytes));
        _gatheredBytes += buffer.Length;
        return _gatheredBytes < BufferBytesMax ? ValueTask.CompletedTask : new(FlushAsync(cancellationToken));
    }

    /// <summary>Sends the gathered bytes. It never blocks, and only <see cref="Break"/> cancels it.</summary>
    public override async Task FlushAsync(CancellationToken cancellationToken)
    {
        Memory<byte> unsent = _gathered.AsMemory(0, _gatheredBytes);
        _gatheredBytes = 0;
        try
        {
            // After one asynchronous call, each arrival would wake the runtime's event thread. So only a full socket gets one.
            SocketError error = SocketError.Success;
            unsent = unsent.IsEmpty || _hasEnded ? default : unsent[Socket.Send(unsent.Span, SocketFlags.None, out error)..];
            if (error is not (SocketError.Success or SocketError.WouldBlock))
            {
                Break();
            }
            while (!unsent.IsEmpty && !_hasEnded)
            {
                unsent = unsent[await Socket.SendAsync(unsent, CancellationToken.None).ConfigureAwait(false)..];
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            Break();
        }
    }

    protected override void Dispose(bool disposing)
    {
        _hasEnded = true;
        _revocation.Unregister();
        base.Dispose(disposing);
    }

    private int Take(Span<byte> target)
    {
        int count = Math.Min(target.Length, _end - _start);
        _received.AsSpan(_start, count).CopyTo(target);
        _start += count;
        return count;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> ReceiveAndTakeAsync(Memory<byte> target, CancellationToken ct)
    {
        bool wasFull = _end == _received.Length;
        if (wasFull && _received.Length < BufferBytesMax)
        {
            _received = new byte[4 * _received.Length];
        }
        (_start, _end) = (0, 0);
        try
        {
            _end = Blocks ? Receive(expectsMore: wasFull) : await Socket.ReceiveAsync(_received, ct).ConfigureAwait(false);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The connection has ended.
        }
        if (_end == 0)
        {
            Break();
        }
        Volatile.Write(ref _hasHeard, true);
        return Take(target.Span);
    }

    private int Receive(bool expectsMore)
    {
        for (bool waits = !expectsMore; !_hasEnded; waits = true)
        {
            if (waits)
            {
                Socket.Poll(Timeout.InfiniteTimeSpan, SelectMode.SelectRead);
            }
            int count = Socket.Receive(_received, SocketFlags.None, out SocketError error);
            if (error != SocketError.WouldBlock)
            {
                return count;
            }
        }
        return 0;
    }
}
