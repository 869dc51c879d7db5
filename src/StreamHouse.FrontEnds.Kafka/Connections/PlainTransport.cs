using System.Net.Sockets;
using System.Runtime.InteropServices;
using StreamHouse.Contracts.Buffers;
using StreamHouse.FrontEnds.Kafka.Polling;
using StreamHouse.FrontEnds.Kafka.Replies;
using StreamHouse.Threads;

namespace StreamHouse.FrontEnds.Kafka.Connections;

/// <summary>An unencrypted connection on an event loop. The loop makes short transfers itself; the thread pool makes longer ones.</summary>
internal sealed class PlainTransport(PolledSocket socket) : Transport
{
    private const int ShortBytes = 64 * 1024;

    // Below Linux's IOV_MAX of 1024, so that a single call stays short.
    private const int CallPiecesMax = 256;
    private const int CallBytesMax = 1 << 20;

    public override bool SendsPinned => true;

    public override ValueTask<int> ReceiveAsync(Memory<byte> buffer, bool isRest)
    {
        if (buffer.IsEmpty)
        {
            ValueTask<int> wait = socket.WaitReadableAsync();
            // More data has already arrived. Leave the loop so that its other connections get their turn.
            return wait.IsCompleted && EventLoop.IsCurrent ? LeaveAsync() : wait;
        }
        int received = socket.TryReceive(buffer.Span);
        return received < 0 && isRest ? ReceiveRestAsync(buffer) : new ValueTask<int>(received);
    }

    public override ValueTask SendAsync(ReplyBuffer pieces)
    {
        if (pieces.Pieces.Count > 1 || pieces.Pinned.Count > 0 || pieces.Bytes > ShortBytes)
        {
            return SendManyAsync(pieces);
        }
        ArraySegment<byte> piece = pieces.Pieces[0];
        int sent = TrySend(piece);
        return sent == piece.Count ? ValueTask.CompletedTask : SendManyAsync(pieces, Math.Max(0, sent));
    }

    public override bool TryExpectRequest(Action prepare) => socket.TryExpectRequest(prepare);

    public override void StopReceiving() => socket.StopReceiving();

    public override ValueTask<int> ReceiveLateAsync(Memory<byte> buffer) => socket.ReceiveLateAsync(buffer);

    public override ValueTask FinishAsync()
    {
        Shutdown(socket.Socket, SocketShutdown.Send);
        return ValueTask.CompletedTask;
    }

    public override void Dispose() => socket.Dispose();

    private static async ValueTask<int> LeaveAsync()
    {
        await CurrentWork.MayBeLongAsync();
        return 0;
    }

    private async ValueTask<int> ReceiveRestAsync(Memory<byte> buffer)
    {
        while (true)
        {
            await socket.WaitReadableOnPoolAsync().ConfigureAwait(false);
            int received = socket.TryReceive(buffer.Span);
            if (received >= 0)
            {
                return received;
            }
        }
    }

    private async ValueTask SendManyAsync(ReplyBuffer pieces, int offset = 0)
    {
        if (pieces.Bytes > ShortBytes)
        {
            await CurrentWork.MayBeLongAsync();
        }
        int next = 0;
        for (int i = 0; i < pieces.Pinned.Count; i++)
        {
            PinnedPiece pinned = pieces.Pinned[i];
            await SendCopiesAsync(pieces, next, pinned.Index, offset: 0, hasMore: true).ConfigureAwait(false);
            await SendPinnedAsync(pieces, pinned).ConfigureAwait(false);
            next = pinned.Index;
        }
        await SendCopiesAsync(pieces, next, pieces.Pieces.Count, offset, hasMore: false).ConfigureAwait(false);
    }

    private async ValueTask SendPinnedAsync(ReplyBuffer pieces, PinnedPiece pinned)
    {
        for (int done = 0; done < pinned.Bytes;)
        {
            (SafeHandle pipe, int bytes) = pinned.Range.FindPipe(done);
            int sent = socket.TrySend(pipe, Math.Min(bytes, pinned.Bytes - done));
            if (sent < 0)
            {
                await socket.WaitWritableOnPoolAsync().ConfigureAwait(false);
                continue;
            }
            pieces.NoteProgress(sent);
            done += sent;
        }
    }

    private async ValueTask SendCopiesAsync(ReplyBuffer pieces, int next, int end, int offset, bool hasMore)
    {
        while (next < end)
        {
            int sent = TrySend(pieces.Pieces, next, end, offset, hasMore);
            if (sent < 0)
            {
                await socket.WaitWritableOnPoolAsync().ConfigureAwait(false);
                continue;
            }
            pieces.NoteProgress(sent);
            for (; next < end && sent >= pieces.Pieces[next].Count - offset; next++)
            {
                sent -= pieces.Pieces[next].Count - offset;
                offset = 0;
            }
            offset += sent;
        }
    }

    private unsafe int TrySend(ReadOnlySpan<byte> piece)
    {
        fixed (byte* start = piece)
        {
            return socket.TrySend([new() { Start = start, Bytes = (nuint)piece.Length }]);
        }
    }

    private unsafe int TrySend(IReadOnlyList<ArraySegment<byte>> pieces, int next, int end, int offset, bool hasMore)
    {
        Span<SocketCalls.Piece> sending = stackalloc SocketCalls.Piece[Math.Min(CallPiecesMax, end - next)];
        Span<GCHandle> pins = stackalloc GCHandle[sending.Length];
        int count = 0;
        try
        {
            for (int bytes = 0; count < sending.Length && bytes < CallBytesMax; count++, next++)
            {
                ArraySegment<byte> piece = pieces[next][offset..];
                offset = 0;
                int taken = Math.Min(piece.Count, CallBytesMax - bytes);
                bytes += taken;
                pins[count] = GCHandle.Alloc(piece.Array, GCHandleType.Pinned);
                sending[count] = new() { Start = (byte*)pins[count].AddrOfPinnedObject() + piece.Offset, Bytes = (nuint)taken };
            }
            return socket.TrySend(sending[..count], hasMore);
        }
        finally
        {
            foreach (GCHandle pin in pins[..count])
            {
                pin.Free();
            }
        }
    }
}
