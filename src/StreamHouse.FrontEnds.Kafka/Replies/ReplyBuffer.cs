using System.Runtime.InteropServices;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Kafka;

namespace StreamHouse.FrontEnds.Kafka.Replies;

/// <summary>
/// Outgoing replies. Fields are written into one buffer; records are inserted without copying them. Not thread-safe. It holds memory only between the
/// first write and <see cref="Clear"/>.
/// </summary>
/// <param name="onProgress">Called with the number of bytes whenever the client has received some.</param>
internal sealed class ReplyBuffer(Action<long> onProgress)
{
    private const int KeptPieces = 256;

    private readonly List<(int Position, ArraySegment<byte> Bytes, PinnedRange? Range, int RangeBytes)> _splices = [];
    private readonly List<ArraySegment<byte>> _pieces = [];
    private List<PinnedPiece>? _pinned;
    private KafkaBuffer? _fields;

    /// <summary>The buffer for fields.</summary>
    public KafkaBuffer Fields => _fields ??= new KafkaBuffer();

    /// <summary>Number of bytes written and spliced.</summary>
    public long Bytes => SplicedBytes + (_fields?.Length ?? 0);

    /// <summary>Number of bytes spliced.</summary>
    public long SplicedBytes { get; private set; }

    /// <summary>The bytes in memory, in order. Available after <see cref="Seal"/>.</summary>
    public IReadOnlyList<ArraySegment<byte>> Pieces => _pieces;

    /// <summary>The bytes in the page cache, which belong between <see cref="Pieces"/>. Available after <see cref="Seal"/>.</summary>
    public IReadOnlyList<PinnedPiece> Pinned => _pinned ?? (IReadOnlyList<PinnedPiece>)[];

    /// <summary>Reports that the client has received bytes.</summary>
    public void NoteProgress(long bytes) => onProgress(bytes);

    /// <summary>Inserts bytes behind the fields written so far, without copying them. Their owner keeps them until the reply is released.</summary>
    public void Splice(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length == 0 || !MemoryMarshal.TryGetArray(bytes, out ArraySegment<byte> piece))
        {
            return;
        }
        SplicedBytes += piece.Count;
        int position = _fields?.Length ?? 0;
        // Consecutive batches are often adjacent in memory. Merge them into one piece instead of thousands.
        if (_splices is [.., var (at, last, _, _)] && at == position && last.Array == piece.Array && last.Offset + last.Count == piece.Offset)
        {
            _splices[^1] = (position, new ArraySegment<byte>(piece.Array!, last.Offset, last.Count + piece.Count), null, 0);
            return;
        }
        _splices.Add((position, piece, null, 0));
    }

    /// <summary>Does the same for bytes in the page cache.</summary>
    public void Splice(PinnedPiece piece)
    {
        SplicedBytes += piece.Bytes;
        _splices.Add((_fields?.Length ?? 0, default, piece.Range, piece.Bytes));
    }

    /// <summary>Puts the pieces in order. Nothing may be added until <see cref="Clear"/>.</summary>
    public void Seal()
    {
        ReadOnlyMemory<byte> fields = _fields?.WrittenMemory ?? default;
        int from = 0;
        foreach ((int position, ArraySegment<byte> bytes, PinnedRange? range, int rangeBytes) in _splices)
        {
            Add(fields[from..position]);
            Add(bytes);
            if (range is not null)
            {
                (_pinned ??= []).Add(new PinnedPiece(_pieces.Count, range, rangeBytes));
            }
            from = position;
        }
        Add(fields[from..]);
    }

    /// <summary>Empties the buffer and returns its memory.</summary>
    public void Clear()
    {
        _fields?.Dispose();
        (_fields, _pinned) = (null, null);
        _splices.Clear();
        _pieces.Clear();
        SplicedBytes = 0;
        if (_pieces.Capacity > KeptPieces)
        {
            _pieces.Capacity = _splices.Capacity = 0;
        }
    }

    private void Add(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length > 0 && MemoryMarshal.TryGetArray(bytes, out ArraySegment<byte> piece))
        {
            _pieces.Add(piece);
        }
    }
}
