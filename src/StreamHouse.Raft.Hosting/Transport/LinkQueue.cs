using StreamHouse.Raft.Hosting.Links;
using StreamHouse.Raft.Hosting.Pooling;

namespace StreamHouse.Raft.Hosting.Transport;

/// <summary>The items that wait for one connection. The thread that flushes an idle queue begins to send by itself. Thread-safe.</summary>
/// <remarks>Only the next frame is encoded. Later items still refer to all their entries, so a slow peer costs little memory.</remarks>
/// <param name="bytesMax">The queue drops items while this much waits. Raft sends them again.</param>
/// <param name="send">Sends a frame. The memory begins with its length, in <see cref="LengthBytes"/>.</param>
/// <param name="sendPieces">Sends a frame in pieces, so that large entries leave from their slabs.</param>
/// <param name="abort">Ends the connection after a failed send.</param>
internal sealed class LinkQueue(long bytesMax, Func<ReadOnlyMemory<byte>, ValueTask> send, Func<List<ArraySegment<byte>>, Task> sendPieces, Action abort)
{
    public const int LengthBytes = Link.LengthBytes;

    /// <summary>The usual limit of a queue.</summary>
    public const int BytesMax = 8 << 20;

    /// <summary>A larger buffer is dropped after its frame.</summary>
    public const int KeptBytesMax = 4 << 20;

    /// <summary>A receiver always rents a larger frame. Its buffer would be too large to keep, and would wait for the collector.</summary>
    public const int BufferedBytesMax = KeptBytesMax / 4 * 3;

    /// <summary>A frame takes no further item beyond this size.</summary>
    private const int FrameBytes = 256 << 10;

    /// <summary>The memory of an item that is not encoded, without its entries.</summary>
    private const int ItemBytes = 128;

    private readonly Lock _lock = new();
    private readonly Queue<IOutgoing> _later = [];
    private OutgoingFrame _next = new();
    private OutgoingFrame _sent = new();
    private long _laterBytes;
    private bool _isSending;
    private bool _isClosed;

    /// <summary>A queue takes one more message while it is below its limit. An append has at most 1 MiB, unless it has a single entry.</summary>
    public static int FrameBytesMax(int itemBytesMax) => BytesMax + itemBytesMax + (2 << 20);

    public bool TryAdd<T>(in T item)
        where T : struct, IOutgoing
    {
        lock (_lock)
        {
            if (_isClosed || _next.Bytes + _laterBytes >= bytesMax)
            {
                return false;
            }
            if (_later.Count == 0 && _next.Bytes < FrameBytes)
            {
                Encode(item);
                return true;
            }
            EntrySlab.RetainAll(item.Entries);
            _later.Enqueue(item);
            _laterBytes += item.Bytes + ItemBytes;
            return true;
        }
    }

    public void Flush()
    {
        lock (_lock)
        {
            if (_isSending || _next.Bytes == 0)
            {
                return;
            }
            _isSending = true;
        }
        _ = SendAllAsync();
    }

    /// <summary>Drops the waiting items and all later ones, because the connection has ended.</summary>
    public void Close()
    {
        lock (_lock)
        {
            _isClosed = true;
            _next.Clear();
            while (_later.TryDequeue(out IOutgoing? item))
            {
                EntrySlab.ReleaseAll(item.Entries);
            }
        }
    }

    private void Encode<T>(in T item)
        where T : IOutgoing => item.WriteTo(_next.Copied, _next);

    private async Task SendAllAsync()
    {
        try
        {
            while (TryTake())
            {
                await SendAsync(_sent.Finish()).ConfigureAwait(false);
                _sent.Clear();
            }
        }
        catch (Exception)
        {
            _sent.Clear();
            abort();
        }
    }

    private ValueTask SendAsync(List<ArraySegment<byte>> pieces)
    {
        if (pieces.Count == 1)
        {
            return send(pieces[0]);
        }
        return new(sendPieces(pieces));
    }

    private bool TryTake()
    {
        lock (_lock)
        {
            while (_next.Bytes < FrameBytes && _later.TryDequeue(out IOutgoing? item))
            {
                _laterBytes -= item.Bytes + ItemBytes;
                Encode(item);
                EntrySlab.ReleaseAll(item.Entries);
            }
            (_sent, _next) = (_next, _sent);
            return _isSending = _sent.Bytes > 0;
        }
    }
}
