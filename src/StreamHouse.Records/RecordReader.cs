using System.Diagnostics.CodeAnalysis;

namespace StreamHouse.Records;

/// <summary>
/// Enumerates the records of one batch without allocating. It never reads outside the payload, even if the payload is malformed.
/// <c>foreach</c> throws on a malformed record; <see cref="Read"/> stops there and sets <see cref="Error"/>, which the caller must check.
/// </summary>
public ref struct RecordReader
{
    private readonly long _baseOffset;
    private readonly long _baseTimestamp;
    private readonly long _appendTime;
    private readonly bool _isAppendTime;
    private readonly int _count;
    private readonly bool _isDense;
    private int _read;
    private int _at;
    private Record _current;

    /// <summary>Reads the decompressed <paramref name="payload"/> of the batch with the header <paramref name="batch"/>.</summary>
    public RecordReader(scoped in RecordBatchView batch, ReadOnlySpan<byte> payload)
    {
        PayloadBytes = payload.Length;
        _current = new Record(payload);
        _baseOffset = batch.BaseOffset;
        _baseTimestamp = batch.BaseTimestamp;
        _appendTime = batch.MaxTimestamp;
        _isAppendTime = batch.IsLogAppendTime;
        _count = batch.RecordCount;
        _isDense = _count - 1 == batch.LastOffsetDelta;
    }

    /// <summary>Number of records according to the header.</summary>
    public readonly int Count => _count;

    /// <summary>Size of the decompressed payload, in bytes.</summary>
    public int PayloadBytes { get; }

    /// <summary>The reason why <see cref="Read"/> stopped; <see cref="RecordBatchError.None"/> after the last record.</summary>
    public RecordBatchError Error { get; private set; }

    /// <summary>
    /// Whether a record read so far had another offset than its place in a batch without gaps. Some producers do not count offsets from 0. The reader
    /// corrects them, so that each record has its own offset.
    /// </summary>
    public bool HasWrongOffsets { get; private set; }

    /// <summary>The current record. Its spans are valid as long as the payload.</summary>
    [UnscopedRef]
    public readonly ref readonly Record Current => ref _current;

    /// <summary>The bytes after the current record.</summary>
    internal readonly ReadOnlySpan<byte> Unread => _current.Payload[_at..];

    /// <summary>Supports <c>foreach</c>.</summary>
    public readonly RecordReader GetEnumerator() => this;

    /// <summary>Moves to the next record. Returns <see langword="false"/> after the last one and at a malformed one.</summary>
    public bool Read()
    {
        if (_read >= _count || Error != RecordBatchError.None)
        {
            return End();
        }

        _read++;
        if (!_current.TryReadNext(ref _at, _baseOffset, _baseTimestamp))
        {
            return Fail(_at >= PayloadBytes ? RecordBatchError.BadRecordCount : RecordBatchError.MalformedRecord);
        }

        long offset = unchecked(_baseOffset + _read - 1);
        if (_isDense && _current.Offset != offset)
        {
            HasWrongOffsets = true;
            _current.CorrectOffset(offset);
        }

        if (_isAppendTime)
        {
            _current.SetAppendTime(_appendTime);
        }

        return true;
    }

    /// <summary>Moves to the next record. Returns <see langword="false"/> after the last one.</summary>
    /// <exception cref="RecordFormatException">A record is malformed, or the record count is wrong.</exception>
    public bool MoveNext()
    {
        bool moved = Read();
        RecordFormatException.ThrowIf(Error);
        return moved;
    }

    // Remaining bytes mean that the header's record count is too small.
    private bool End() => Error == RecordBatchError.None && _at != PayloadBytes && Fail(RecordBatchError.BadRecordCount);

    private bool Fail(RecordBatchError error)
    {
        Error = error;
        return false;
    }
}
