using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;

namespace StreamHouse.Broker.Segments;

/// <summary>
/// Moves through the batches of one slice and holds the cache blocks it needs. Methods that read bytes are synchronous and return false if a
/// block is missing; call <see cref="HoldAsync"/> to load it, then repeat the call. Dispose releases the blocks. Not thread-safe.
/// </summary>
internal sealed class SegmentCursor : IDisposable
{
    private readonly SegmentCache _cache;
    private readonly SegmentRow _row;
    private readonly SegmentSource _source;
    private readonly List<SegmentBlock> _held = [];
    private readonly ReferencedBatches? _referenced;
    private readonly long _end;
    private long _needTo;
    private long _verifiedTo;
    private bool _hasHead;
    private BatchHead _head;

    public SegmentCursor(SegmentCache cache, SegmentRow row, bool isScattered = false)
    {
        _cache = cache;
        _row = row;
        _source = cache.SourceOf(row, isScattered);
        _referenced = row.ByReference ? new ReferencedBatches(row) : null;
        _end = row.Position + row.Length;
        Position = row.Position;
        Offset = row.BaseOffset;
        if (row.Position < SegmentLayout.HeaderBytes || row.Length <= 0 || row.Length > row.ObjectBytes - row.Position)
        {
            throw _source.Damaged(
                $"It has {row.ObjectBytes} bytes, too few for the slice of partition {row.Partition} at {row.Position} with {row.Length} bytes.");
        }
    }

    /// <summary>Position of the current batch in the object.</summary>
    public long Position { get; private set; }

    /// <summary>Base offset of the current batch; at the end, the slice's end offset.</summary>
    public long Offset { get; private set; }

    public bool IsAtEnd => Position >= _end;

    /// <summary>The place of the current batch, for <see cref="MoveTo"/>.</summary>
    public SegmentIndexEntry Entry => new((uint)(Offset - _row.BaseOffset), (uint)(Position - _row.Position), default);

    /// <summary>Header of the current batch, valid after <see cref="TryReadHead"/>.</summary>
    public BatchHead Head => _head;

    /// <summary>The difference between the offsets of the log and those in the stored batches.</summary>
    public long Shift => _row.ByReference ? _row.BaseOffset : 0;

    /// <summary>Moves to a batch whose position is known, forwards or backwards.</summary>
    public void MoveTo(SegmentIndexEntry entry)
    {
        // Held blocks are contiguous and can only grow forwards.
        Dispose();
        _verifiedTo = 0;
        Position = _row.Position + entry.Position;
        Offset = _row.BaseOffset + entry.OffsetDelta;
        _hasHead = false;
    }

    /// <summary>Moves past the current batch.</summary>
    public void MoveNext()
    {
        Position += _head.Size;
        Offset = _head.NextOffset;
        _hasHead = false;
    }

    /// <summary>Moves past the current batch, which <see cref="Emit"/> will add to a response.</summary>
    public void Take()
    {
        _referenced?.Add(Position, _head);
        MoveNext();
    }

    /// <summary>Takes all remaining batches without reading their headers, if they are held and verified, and end within the limits.</summary>
    public bool TryTakeRest(long positionMax, long offsetMax)
    {
        if (IsAtEnd || _end > positionMax || _row.EndOffset > offsetMax || _referenced is not null
            || !IsHeld((int)(_end - Position)) || !IsVerified(_end))
        {
            return false;
        }
        (Position, Offset, _hasHead) = (_end, _row.EndOffset, false);
        return true;
    }

    /// <summary>Loads the blocks that the last call needed. Releases blocks that end at or before <paramref name="keepFrom"/>.</summary>
    public async ValueTask HoldAsync(long keepFrom, CancellationToken ct)
    {
        int passed = 0;
        while (passed < _held.Count && _held[passed].End <= keepFrom)
        {
            _held[passed++].Release();
        }
        _held.RemoveRange(0, passed);
        long next = _held.Count == 0 ? keepFrom : _held[^1].End;
        while (next < _needTo)
        {
            SegmentBlock block = _cache.TryGet(_source, next) ?? await _cache.GetAsync(_source, next, ct);
            _held.Add(block);
            next = block.End;
        }
    }

    /// <summary>Reads the current batch's header.</summary>
    /// <exception cref="BrokerException">The bytes here are not a batch that matches the manifest.</exception>
    public bool TryReadHead()
    {
        if (_hasHead)
        {
            return true;
        }
        if (_end - Position < RecordBatchLayout.Records)
        {
            throw Damaged(RecordBatchLayout.Records, "the slice ends within a batch");
        }
        if (!IsHeld(RecordBatchLayout.Records))
        {
            return false;
        }
        int i = IndexOf(Position);
        ReadOnlySpan<byte> rest = i + 1 < _held.Count ? _held[i + 1].Span : default;
        if (!BatchHead.TryRead(_held[i].Span[(int)(Position - _held[i].Start)..], rest, out _head))
        {
            throw Damaged(RecordBatchLayout.Records, "there is no batch header");
        }
        if (_referenced is not null)
        {
            _head = _referenced.Shift(_head);
        }
        if (!_head.Matches(_row, Offset, _end - Position))
        {
            throw Damaged(RecordBatchLayout.Records, $"the header of the batch at offset {Offset} does not match the manifest");
        }
        _hasHead = true;
        return true;
    }

    /// <summary>Verifies the current batch's CRC, unless its blocks have been verified since they were loaded.</summary>
    /// <exception cref="BrokerException">The CRC does not match.</exception>
    public bool TryVerify()
    {
        if (!IsHeld(_head.Size))
        {
            return false;
        }
        if (!IsVerified(Position + _head.Size) && ComputeCrc() != _head.Crc)
        {
            throw Damaged(_head.Size, $"the checksum of the batch at offset {Offset} does not match");
        }
        return true;
    }

    /// <summary>
    /// Adds the batches from a position up to the current batch to a response. All of them are held and verified. Their blocks remember the
    /// verification.
    /// </summary>
    public void Emit(long from, PartitionFetch target, BufferPool pool)
    {
        foreach (SegmentBlock block in _held)
        {
            long start = Math.Max(from, block.Start);
            long end = Math.Min(Position, block.End);
            if (start >= end)
            {
                continue;
            }
            MarkVerified(block, from);
            BufferSlice stored = new(block.Buffer!, (int)(start - block.Start), (int)(end - start));
            _cache.NoteSent(block, stored.Length);
            if (_referenced is null)
            {
                stored.Owner.Retain();
            }
            target.Add(_referenced?.Copy(stored.Span, start, pool) ?? stored);
        }
    }

    /// <summary>Verifies the batches that begin within the next bytes, as far as they are cached. Their blocks remember the verification.</summary>
    /// <exception cref="BrokerException">A batch is damaged.</exception>
    public void VerifyCached(long bytes)
    {
        long from = Position;
        while (!IsAtEnd && Position - from < bytes)
        {
            if (TryReadHead() && TryVerify())
            {
                MoveNext();
            }
            else if (_cache.Peek(_source, _held.Count == 0 ? from : _held[^1].End) is { } next)
            {
                _held.Add(next);
            }
            else
            {
                break;
            }
        }
        foreach (SegmentBlock block in _held)
        {
            MarkVerified(block, from);
        }
    }

    /// <summary>Returns the verified current batch in one piece: in place, or copied to <paramref name="scratch"/> if it spans blocks.</summary>
    public ReadOnlySpan<byte> Read(BufferPool pool, ref SharedBuffer? scratch)
    {
        int i = IndexOf(Position);
        int at = (int)(Position - _held[i].Start);
        if (_head.Size <= _held[i].Length - at)
        {
            return _held[i].Span.Slice(at, _head.Size);
        }
        scratch = pool.Rent(_head.Size);
        Span<byte> whole = scratch.Span[.._head.Size];
        int done = 0;
        while (done < whole.Length)
        {
            ReadOnlySpan<byte> piece = Piece(i++, Position + done, whole.Length - done);
            piece.CopyTo(whole[done..]);
            done += piece.Length;
        }
        return whole;
    }

    /// <summary>Creates the error for damage at the current position, and drops the damaged blocks from the cache.</summary>
    public BrokerException Damaged(int bytes, string what)
    {
        _cache.Drop(_source, Position, Math.Min(Position + bytes, _row.ObjectBytes));
        return _source.Damaged($"Partition {_row.Partition}, byte {Position}: {what}.");
    }

    public void Dispose()
    {
        foreach (SegmentBlock block in _held)
        {
            block.Release();
        }
        _held.Clear();
    }

    // A slice that ends below its row's last offset never counts as verified to its end. Otherwise TryTakeRest would skip offsets.
    private void MarkVerified(SegmentBlock block, long from) =>
        block.MarkVerified(from, IsAtEnd && Offset != _row.EndOffset ? Position - _head.Size : Position);

    private int IndexOf(long position) => (int)((position - _held[0].Start) >> int.Log2(_cache.BlockBytesOf(_source)));

    private bool IsHeld(int bytes)
    {
        _needTo = Position + bytes;
        return _held.Count > 0 && _held[0].Start <= Position && _held[^1].End >= _needTo;
    }

    private bool IsVerified(long end)
    {
        long at = Position;
        for (int i = IndexOf(at); end > _verifiedTo; i++)
        {
            long verified = _held[i].VerifiedEnd(at);
            if (verified >= end)
            {
                _verifiedTo = verified;
            }
            else if (verified < _held[i].End)
            {
                return false;
            }
            at = _held[i].End;
        }
        return true;
    }

    private uint ComputeCrc()
    {
        uint crc = 0;
        long at = Position + RecordBatchLayout.Attributes;
        int left = _head.Size - RecordBatchLayout.Attributes;
        for (int i = IndexOf(at); left > 0; i++)
        {
            ReadOnlySpan<byte> piece = Piece(i, at, left);
            crc = Crc32C.Append(crc, piece);
            at += piece.Length;
            left -= piece.Length;
        }
        return crc;
    }

    private ReadOnlySpan<byte> Piece(int block, long position, int bytesMax)
    {
        int at = (int)(position - _held[block].Start);
        return _held[block].Span.Slice(at, Math.Min(bytesMax, _held[block].Length - at));
    }
}
