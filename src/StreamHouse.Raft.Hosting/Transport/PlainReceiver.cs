using System.Net.Sockets;
using StreamHouse.Raft.Hosting.Pooling;
using static System.Buffers.Binary.BinaryPrimitives;

namespace StreamHouse.Raft.Hosting.Transport;

/// <summary>Cuts one stream of <see cref="PlainStreams"/> into frames. Blocking; for one thread.</summary>
/// <param name="socket">The stream, after its hello.</param>
/// <param name="from">The sender.</param>
/// <param name="events">Takes the frames.</param>
/// <param name="frameBytesMax">A larger frame ends the stream.</param>
internal sealed class PlainReceiver(Socket socket, NodeId from, ITransportEvents events, int frameBytesMax)
{
    private const int BufferBytes = 16 << 10;

    /// <summary>A frame goes straight into a slab if this much of it is still to come.</summary>
    private const int RentedBytesMin = 32 << 10;

    /// <summary>Its first entry must also have this size. The headers of small entries would fill the slab.</summary>
    private const int RentedEntryBytesMin = 4 << 10;

    private byte[] _buffer = new byte[BufferBytes];
    private int _start;
    private int _end;
    private long _answerAt = long.MinValue;

    private int Buffered => _end - _start;

    /// <summary>Returns when the stream has ended, or when the host wants no more of it.</summary>
    /// <param name="isHostRunning">Asked for each ping. A ping proves only the connection, so the host does not see it.</param>
    /// <exception cref="InvalidDataException">A frame is malformed or too large.</exception>
    public void Run(Func<bool> isHostRunning)
    {
        while (TryBuffer(LinkQueue.LengthBytes))
        {
            int length = ReadInt32LittleEndian(Take(LinkQueue.LengthBytes));
            if ((uint)length > frameBytesMax)
            {
                throw new InvalidDataException("A frame is too large.");
            }
            if (!(length == 0 ? isHostRunning() : TryPassFrame(length)))
            {
                return;
            }
        }
    }

    private bool TryPassFrame(int length)
    {
        bool rents = length > LinkQueue.BufferedBytesMax || SuitsSlab(length);
        if (!rents || events.TryRentFrame(from, length) is not { } frame)
        {
            return TryBuffer(length) && events.OnFrame(from, Take(length));
        }
        try
        {
            return TryFill(frame.Span) && events.OnRentedFrame(from, frame);
        }
        finally
        {
            EntrySlab.Of(frame)!.Release();
        }
    }

    private bool SuitsSlab(int length) => length - Buffered >= RentedBytesMin && TryBuffer(FrameReader.PeekedBytes)
        && FrameReader.PeekFirstEntryBytes(_buffer.AsSpan(_start.._end)) >= RentedEntryBytesMin;

    private ReadOnlySpan<byte> Take(int bytes)
    {
        _start += bytes;
        return _buffer.AsSpan(_start - bytes, bytes);
    }

    private bool TryFill(Span<byte> frame)
    {
        int end = Buffered;
        Take(end).CopyTo(frame);
        for (int read; end < frame.Length; end += read)
        {
            if ((read = Receive(frame[end..])) == 0)
            {
                return false;
            }
        }
        return true;
    }

    private bool TryBuffer(int needed)
    {
        for (int read; Buffered < needed; _end += read)
        {
            if (_start > 0 || needed > _buffer.Length)
            {
                bool fits = needed <= _buffer.Length && _buffer.Length <= LinkQueue.KeptBytesMax;
                byte[] next = fits ? _buffer : GC.AllocateUninitializedArray<byte>(needed + (needed / 4) + BufferBytes);
                _buffer.AsSpan(_start.._end).CopyTo(next);
                (_buffer, _start, _end) = (next, 0, Buffered);
            }

            // Reading far beyond this frame would only leave more bytes to move.
            if ((read = Receive(_buffer.AsSpan(_end..Math.Min(_buffer.Length, needed + BufferBytes)))) == 0)
            {
                return false;
            }
        }
        return true;
    }

    // The answers must continue within a frame. On a slow link, one frame can take longer than the sender waits for an answer.
    private int Receive(Span<byte> target)
    {
        if (Environment.TickCount64 >= _answerAt)
        {
            _answerAt = Environment.TickCount64 + (long)(PlainStreams.PingInterval / 2).TotalMilliseconds;
            socket.Send((ReadOnlySpan<byte>)[PlainStreams.Accepted]);
        }
        return socket.Receive(target);
    }
}
