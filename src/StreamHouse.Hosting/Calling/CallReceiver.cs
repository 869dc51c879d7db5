using System.Net.Sockets;
using StreamHouse.Replication.Ports;

namespace StreamHouse.Hosting.Calling;

/// <summary>Cuts one call stream into frames. Blocking; for one thread.</summary>
/// <param name="socket">See <see cref="CallSender"/>.</param>
/// <param name="lengthMax">A longer frame ends the stream.</param>
/// <param name="silence">The time without bytes after which <paramref name="keepsWaiting"/> is asked.</param>
/// <param name="keepsWaiting">Gets the number of such times in a row. False ends the stream.</param>
internal sealed class CallReceiver(Socket socket, int lengthMax, TimeSpan silence, Func<int, bool> keepsWaiting)
{
    private readonly byte[] _buffer = new byte[4 << 10];
    private int _start;
    private int _end;

    /// <summary>Returns the next frame, whose content the caller disposes. Null if the stream has ended, or is malformed.</summary>
    public (CallFrame Frame, PooledBytes Content)? Receive()
    {
        Span<byte> header = stackalloc byte[CallFrame.Bytes];
        if (!TryFill(header) || (CallFrame.Read(header) is var frame && (uint)frame.Length > lengthMax))
        {
            return null;
        }
        PooledBytes content = new(frame.Length);
        if (TryFill(content.Memory.Span))
        {
            return (frame, content);
        }
        content.Dispose();
        return null;
    }

    private bool TryFill(Span<byte> target)
    {
        while (!target.IsEmpty)
        {
            if (_start == _end && !TryBuffer())
            {
                return false;
            }
            int count = Math.Min(target.Length, _end - _start);
            _buffer.AsSpan(_start, count).CopyTo(target);
            target = target[count..];
            _start += count;
        }
        return true;
    }

    private bool TryBuffer()
    {
        try
        {
            SocketError error = SocketError.WouldBlock;
            for (int silences = 0; error == SocketError.WouldBlock;)
            {
                if (socket.Poll(silence, SelectMode.SelectRead))
                {
                    (_start, _end) = (0, socket.Receive(_buffer, SocketFlags.None, out error));
                }
                else if (!keepsWaiting(++silences))
                {
                    return false;
                }
            }
            return _end > 0;
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            return false;
        }
    }
}
