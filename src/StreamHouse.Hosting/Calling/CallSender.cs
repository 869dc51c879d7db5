using System.Net.Sockets;
using StreamHouse.Replication.Ports;

namespace StreamHouse.Hosting.Calling;

/// <summary>Sends the frames of one call stream, and never blocks its caller. A failed send ends the connection. Thread-safe.</summary>
/// <param name="socket">Must not block. It is never used asynchronously, or each arrival would also wake the runtime's event thread.</param>
internal sealed class CallSender(Socket socket)
{
    private static readonly TimeSpan StallMax = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly Queue<(PooledBytes Frame, int Sent)> _unsent = [];

    /// <summary>Number of frames that wait for room in the socket.</summary>
    public int Unsent
    {
        get
        {
            lock (_lock)
            {
                return _unsent.Count;
            }
        }
    }

    /// <summary>Copies the pieces into one frame, and sends it after the earlier ones.</summary>
    public void Send(CallKind kind, int number, params ReadOnlySpan<ReadOnlyMemory<byte>> pieces)
    {
        PooledBytes frame = Encode(kind, number, pieces);
        lock (_lock)
        {
            int sent = _unsent.Count == 0 ? TrySend(frame.Memory.Span) : 0;
            if (sent == frame.Length)
            {
                frame.Dispose();
                return;
            }
            _unsent.Enqueue((frame, sent));
            if (_unsent.Count > 1)
            {
                return;
            }
        }
        new Thread(SendUnsent) { Name = "call sender", IsBackground = true }.UnsafeStart();
    }

    /// <summary>Ends the connection, so that its receiver sees the end.</summary>
    public void Break()
    {
        try
        {
            socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // It has ended already.
        }
    }

    private static PooledBytes Encode(CallKind kind, int number, ReadOnlySpan<ReadOnlyMemory<byte>> pieces)
    {
        int length = 0;
        foreach (ReadOnlyMemory<byte> piece in pieces)
        {
            length += piece.Length;
        }
        PooledBytes frame = new(CallFrame.Bytes + length);
        new CallFrame(kind, number, length).WriteTo(frame.Memory.Span);
        Memory<byte> rest = frame.Memory[CallFrame.Bytes..];
        foreach (ReadOnlyMemory<byte> piece in pieces)
        {
            piece.CopyTo(rest);
            rest = rest[piece.Length..];
        }
        return frame;
    }

    // A frame stays in the queue until it is sent, so that no later frame overtakes it.
    private void SendUnsent()
    {
        for (bool hasMore = true; hasMore;)
        {
            (PooledBytes Frame, int Sent) first;
            lock (_lock)
            {
                first = _unsent.Peek();
            }
            for (int sent = first.Sent; sent < first.Frame.Length;)
            {
                AwaitRoom();
                sent += TrySend(first.Frame.Memory.Span[sent..]);
            }
            lock (_lock)
            {
                _unsent.Dequeue().Frame.Dispose();
                hasMore = _unsent.Count > 0;
            }
        }
    }

    private void AwaitRoom()
    {
        try
        {
            if (!socket.Poll(StallMax, SelectMode.SelectWrite))
            {
                Break();
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            Break();
        }
    }

    /// <summary>Returns how many bytes are done. After the end of the connection, all are.</summary>
    private int TrySend(ReadOnlySpan<byte> bytes)
    {
        try
        {
            int sent = socket.Send(bytes, SocketFlags.None, out SocketError error);
            if (error is SocketError.Success or SocketError.WouldBlock)
            {
                return sent;
            }
        }
        catch (ObjectDisposedException)
        {
            // The receiver has closed it.
        }
        Break();
        return bytes.Length;
    }
}
