using System.Net.Sockets;
using StreamHouse.FrontEnds.Kafka.Replies;

namespace StreamHouse.FrontEnds.Kafka.Connections;

/// <summary>macOS and Windows. All connections use .NET's sockets and the thread pool.</summary>
internal sealed class PortableSockets : ClientSockets
{
    public override async Task ServeAsync(Socket socket, Func<Transport, Task> serve)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        using PortableTransport transport = new(OpenStream(socket));
        await serve(transport);
    }

    public override ClientStream OpenStream(Socket socket) => new PortableStream(socket);

    public override void Dispose()
    {
    }

    // On Windows a shutdown leaves a pending receive waiting, and resets the connection when more data arrives. So this stream cancels the receive.
    private sealed class PortableStream(Socket socket) : ClientStream(socket)
    {
        // Never disposed: it has no timer, and StopReceiving may come after the connection has closed.
        private readonly CancellationTokenSource _stopped = new();

        // The reader must not resume on the caller's thread, which may be ending many connections.
        public override void StopReceiving() => _ = _stopped.CancelAsync();

        public override ValueTask<int> ReceiveLateAsync(Memory<byte> buffer) => Socket.ReceiveAsync(buffer, CancellationToken.None);

        // Only the handshake of TLS passes a token. It ends before the connection can be stopped.
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            cancellationToken.CanBeCanceled ? base.ReadAsync(buffer, cancellationToken) : ReadUntilStoppedAsync(buffer);

        private async ValueTask<int> ReadUntilStoppedAsync(Memory<byte> buffer)
        {
            try
            {
                return await base.ReadAsync(buffer, _stopped.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                return 0;
            }
        }
    }

    private sealed class PortableTransport(ClientStream stream) : Transport
    {
        // A send reports its progress only when it is complete. So it must be short, or a slow client would look like a stalled one.
        private const int CallBytesMax = 128 * 1024;
        private const int CallPiecesMax = 256;

        private readonly List<ArraySegment<byte>> _sending = [];
        private volatile bool _isClosed;

        // Closing the socket can end a pending receive with 0, which would look like the client's own end.
        public override async ValueTask<int> ReceiveAsync(Memory<byte> buffer, bool isRest)
        {
            int received = await stream.ReadAsync(buffer, CancellationToken.None).ConfigureAwait(false);
            ObjectDisposedException.ThrowIf(_isClosed, this);
            return received;
        }

        public override async ValueTask SendAsync(ReplyBuffer pieces)
        {
            (int next, int offset) = (0, 0);
            while (next < pieces.Pieces.Count)
            {
                int sent = await SendSomeAsync(pieces.Pieces, next, offset).ConfigureAwait(false);
                pieces.NoteProgress(sent);
                for (offset += sent; next < pieces.Pieces.Count && offset >= pieces.Pieces[next].Count; next++)
                {
                    offset -= pieces.Pieces[next].Count;
                }
            }

            // An idle connection must not keep the buffers of its last response alive.
            _sending.Clear();
        }

        public override void StopReceiving() => stream.StopReceiving();

        public override ValueTask<int> ReceiveLateAsync(Memory<byte> buffer) => stream.ReceiveLateAsync(buffer);

        public override ValueTask FinishAsync()
        {
            Shutdown(stream.Socket, SocketShutdown.Send);
            return ValueTask.CompletedTask;
        }

        public override void Dispose()
        {
            _isClosed = true;
            stream.Socket.Dispose();
        }

        private ValueTask<int> SendSomeAsync(IReadOnlyList<ArraySegment<byte>> pieces, int next, int offset)
        {
            _sending.Clear();
            for (int room = CallBytesMax; room > 0 && next < pieces.Count && _sending.Count < CallPiecesMax; next++, offset = 0)
            {
                _sending.Add(pieces[next].Slice(offset, Math.Min(room, pieces[next].Count - offset)));
                room -= _sending[^1].Count;
            }
            return _sending.Count == 1
                ? stream.Socket.SendAsync(_sending[0].AsMemory(), CancellationToken.None) : new ValueTask<int>(stream.Socket.SendAsync(_sending));
        }
    }
}
