using StreamHouse.FrontEnds.Kafka.Polling;
using StreamHouse.Threads;

namespace StreamHouse.FrontEnds.Kafka.Connections;

/// <summary>A socket on an event loop, as the stream below TLS. Reads resume on the loop, except those of the slow handshake.</summary>
internal sealed class PolledStream(PolledSocket polled) : ClientStream(polled.Socket)
{
    // A short request needs fewer. Then the loop's other connections must get their turn.
    private const int ReadsInTurnMax = 8;

    private long _readsInTurn;

    public override void StopReceiving() => polled.StopReceiving();

    public override ValueTask<int> ReceiveLateAsync(Memory<byte> buffer) => polled.ReceiveLateAsync(buffer);

    public override void Abort() => polled.Dispose();

    // Only the handshake passes a token.
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        await using CancellationTokenRegistration cancelled = AbortOn(cancellationToken);
        while (true)
        {
            ValueTask<int> wait = cancellationToken.CanBeCanceled ? polled.WaitReadableOnPoolAsync() : polled.WaitReadableAsync();
            _readsInTurn = wait.IsCompleted ? _readsInTurn + 1 : 0;
            await wait.ConfigureAwait(false);
            if (_readsInTurn > ReadsInTurnMax)
            {
                await CurrentWork.MayBeLongAsync();
            }
            cancellationToken.ThrowIfCancellationRequested();
            if (buffer.IsEmpty)
            {
                return 0;
            }
            int received = polled.TryReceive(buffer.Span);
            if (received >= 0)
            {
                return received;
            }
        }
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        await using CancellationTokenRegistration cancelled = AbortOn(cancellationToken);
        while (!buffer.IsEmpty)
        {
            int sent = TrySend(buffer.Span);
            if (sent < 0)
            {
                await polled.WaitWritableOnPoolAsync().ConfigureAwait(false);
            }
            buffer = buffer[Math.Max(0, sent)..];
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            polled.Dispose();
        }
        base.Dispose(disposing);
    }

    private CancellationTokenRegistration AbortOn(CancellationToken ct) => ct.UnsafeRegister(static p => ((PolledSocket)p!).Dispose(), polled);

    private unsafe int TrySend(ReadOnlySpan<byte> bytes)
    {
        fixed (byte* start = bytes)
        {
            return polled.TrySend([new SocketCalls.Piece { Start = start, Bytes = (nuint)bytes.Length }]);
        }
    }
}
