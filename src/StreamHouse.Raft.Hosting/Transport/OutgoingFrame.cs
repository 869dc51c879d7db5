using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using StreamHouse.Raft.Hosting.Pooling;

namespace StreamHouse.Raft.Hosting.Transport;

/// <summary>A frame of a link, after its length. It can refer to large entries instead of copying them, and holds them until it is cleared.</summary>
internal sealed class OutgoingFrame
{
    /// <summary>A smaller entry is cheaper to copy than to send as a piece of its own.</summary>
    private const int ReferredBytesMin = 32 << 10;

    private readonly List<(int At, ReadOnlyMemory<byte> Data)> _referred = [];
    private readonly List<ArraySegment<byte>> _pieces = [];
    private int _referredBytes;

    public OutgoingFrame() => Clear();

    /// <summary>All bytes but those of the entries that the frame refers to.</summary>
    public ArrayBufferWriter<byte> Copied { get; private set; } = new();

    /// <summary>The size of the items.</summary>
    public int Bytes => Copied.WrittenCount - LinkQueue.LengthBytes + _referredBytes;

    /// <summary>Lets an entry's data follow the bytes that are copied so far. Returns false if the caller must copy it.</summary>
    public bool TryRefer(ReadOnlyMemory<byte> data)
    {
        if (data.Length < ReferredBytesMin || EntrySlab.Of(data) is not { } slab)
        {
            return false;
        }
        slab.Retain();
        _referred.Add((Copied.WrittenCount, data));
        _referredBytes += data.Length;
        return true;
    }

    /// <summary>Writes the length, and returns the frame. It is one piece unless it refers to entries.</summary>
    public List<ArraySegment<byte>> Finish()
    {
        MemoryMarshal.TryGetArray(Copied.WrittenMemory, out ArraySegment<byte> copied);
        BinaryPrimitives.WriteInt32LittleEndian(copied, Bytes);
        int start = 0;
        foreach ((int at, ReadOnlyMemory<byte> data) in _referred)
        {
            _pieces.Add(copied[start..at]);
            _pieces.Add(EntrySlab.SegmentOf(data));
            start = at;
        }
        if (start < copied.Count)
        {
            _pieces.Add(copied[start..]);
        }
        return _pieces;
    }

    /// <summary>Releases the entries, and begins an empty frame.</summary>
    public void Clear()
    {
        foreach ((_, ReadOnlyMemory<byte> data) in _referred)
        {
            EntrySlab.Of(data)!.Release();
        }
        _referred.Clear();
        _pieces.Clear();
        _referredBytes = 0;
        Copied = Copied.Capacity > LinkQueue.KeptBytesMax ? new() : Copied;
        Copied.ResetWrittenCount();
        Copied.GetSpan(LinkQueue.LengthBytes);
        Copied.Advance(LinkQueue.LengthBytes);
    }
}
