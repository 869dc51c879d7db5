using System.Buffers;
using Grpc.Core;

namespace StreamHouse.Rpc.Wire;

/// <summary>
/// A stream whose flush starts to send but does not wait. Small writes that arrive meanwhile are sent together. Large writes are not copied. After
/// a failed send, each flush fails. For one writer.
/// </summary>
internal sealed class GatheringStream(Stream inner) : Stream
{
    private const int GatheredBytesMax = 32 * 1024;

    [ThreadStatic]
    private static bool _hasMore;

    private readonly Lock _lock = new();
    private ArrayBufferWriter<byte> _gathered = new();
    private ArrayBufferWriter<byte> _inFlight = new();
    private Task _sending = Task.CompletedTask;
    private bool _isSending;

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    /// <summary>Writes a request of a call that uses such a stream. The gRPC library flushes each one, and has no way to pass a hint.</summary>
    /// <param name="requests">The call.</param>
    /// <param name="request">The request.</param>
    /// <param name="hasMore">Whether the caller writes another one at once. A flush within this method is then left to that one.</param>
    public static Task WriteAsync<T>(IClientStreamWriter<T> requests, T request, bool hasMore)
    {
        _hasMore = hasMore;
        try
        {
            return requests.WriteAsync(request);
        }
        finally
        {
            _hasMore = false;
        }
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        lock (_lock)
        {
            if (_gathered.WrittenCount + buffer.Length <= GatheredBytesMax)
            {
                _gathered.Write(buffer.Span);
                return default;
            }
        }
        return WriteThroughAsync(buffer, cancellationToken);
    }

    public override Task FlushAsync(CancellationToken cancellationToken) =>
        !_hasMore && DrainAsync() is { IsCompleted: true } sent ? sent : Task.CompletedTask;

    /// <summary>Completes when everything that was written is sent.</summary>
    public Task DrainAsync()
    {
        lock (_lock)
        {
            if (_isSending)
            {
                return _sending;
            }
            _isSending = true;
        }
        return _sending = SendAsync();
    }

    public override void Flush() => throw new NotSupportedException();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    private async ValueTask WriteThroughAsync(ReadOnlyMemory<byte> buffer, CancellationToken ct)
    {
        await DrainAsync().WaitAsync(ct).ConfigureAwait(false);
        await inner.WriteAsync(buffer, ct).ConfigureAwait(false);
    }

    // A failure leaves _isSending set, so that no later bytes follow the lost ones.
    private async Task SendAsync()
    {
        while (true)
        {
            while (TakeGathered() is { IsEmpty: false } bytes)
            {
                await inner.WriteAsync(bytes).ConfigureAwait(false);
            }
            await inner.FlushAsync().ConfigureAwait(false);
            lock (_lock)
            {
                if (_gathered.WrittenCount == 0)
                {
                    _isSending = false;
                    return;
                }
            }
        }
    }

    private ReadOnlyMemory<byte> TakeGathered()
    {
        lock (_lock)
        {
            (_gathered, _inFlight) = (_inFlight, _gathered);
            _gathered.ResetWrittenCount();
            return _inFlight.WrittenMemory;
        }
    }
}
