using StreamHouse.Raft.Hosting.Links;
using StreamHouse.Raft.Hosting.Pooling;

namespace StreamHouse.Raft.Hosting.Transport;

/// <summary>Passes the frames of one link to a host.</summary>
/// <param name="link">The link, after its hello.</param>
/// <param name="from">The sender.</param>
/// <param name="events">Takes the frames.</param>
internal sealed class FrameReceiver(Link link, NodeId from, ITransportEvents events)
{
    private const int BufferBytes = 16 << 10;

    /// <summary>A frame of this size goes straight into a slab.</summary>
    private const int RentedBytesMin = 32 << 10;

    /// <summary>Its first entry must also have this size. The headers of small entries would fill the slab.</summary>
    private const int RentedEntryBytesMin = 4 << 10;

    private byte[] _buffer = new byte[BufferBytes];

    /// <summary>Ends when the link has, or when the host wants no more of it.</summary>
    /// <exception cref="InvalidDataException">A frame is malformed or too large.</exception>
    public async Task RunAsync(int frameBytesMax)
    {
        while (await link.ReadLengthAsync(frameBytesMax) is var length and > 0)
        {
            int peeked = length < RentedBytesMin ? 0 : FrameReader.PeekedBytes;
            if (!await link.TryFillAsync(_buffer.AsMemory(0, peeked)) || !await TryPassAsync(length, peeked))
            {
                return;
            }
        }
    }

    private async ValueTask<bool> TryPassAsync(int length, int peeked)
    {
        bool rents = length > LinkQueue.BufferedBytesMax || (peeked > 0 && FrameReader.PeekFirstEntryBytes(_buffer) >= RentedEntryBytesMin);
        Memory<byte>? rented = rents ? events.TryRentFrame(from, length) : null;
        Memory<byte> frame = rented ?? FitBuffer(length, peeked);
        try
        {
            _buffer.AsSpan(0, peeked).CopyTo(frame.Span);
            return await link.TryFillAsync(frame[peeked..]) && (rented is null ? events.OnFrame(from, frame.Span) : events.OnRentedFrame(from, frame));
        }
        finally
        {
            EntrySlab.Of(frame)?.Release();
        }
    }

    private Memory<byte> FitBuffer(int length, int kept)
    {
        if (length > _buffer.Length || _buffer.Length > LinkQueue.KeptBytesMax)
        {
            byte[] next = GC.AllocateUninitializedArray<byte>(length + (length / 4) + BufferBytes);
            _buffer.AsSpan(0, kept).CopyTo(next);
            _buffer = next;
        }
        return _buffer.AsMemory(0, length);
    }
}
