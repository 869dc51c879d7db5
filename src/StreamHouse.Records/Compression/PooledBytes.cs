namespace StreamHouse.Records.Compression;

/// <summary>
/// A growing buffer. It accepts one byte more than its limit, so that exceeding the limit is detected exactly. With <see cref="UnpackingTurns"/>,
/// it waits for a turn before it grows large, and keeps that until it is cleared.
/// </summary>
internal sealed class PooledBytes : IDisposable
{
    private const int BytesMin = 4096;

    private readonly int _capacityMax;
    private readonly UnpackingTurns? _turns;
    private byte[] _array = [];
    private bool _hasTurn;

    public PooledBytes(int bytesMax, UnpackingTurns? turns = null) => (_capacityMax, _turns) = (Math.Min(bytesMax, Array.MaxLength - 1) + 1, turns);

    /// <summary>Bytes written so far.</summary>
    public int Length { get; private set; }

    /// <summary>Whether more bytes were written than the limit allows.</summary>
    public bool IsOverLimit => Length == _capacityMax;

    /// <summary>How many more bytes the limit allows.</summary>
    public int LeftBytes => _capacityMax - 1 - Length;

    /// <summary>Whether it has a turn for which others wait.</summary>
    public bool IsInTheWay => _hasTurn && _turns!.Waiting > 0;

    public Span<byte> Span => _array.AsSpan(0, Length);

    public Memory<byte> Memory => _array.AsMemory(0, Length);

    public void Clear()
    {
        Length = 0;

        // One huge batch must not pin its memory for a reader's lifetime.
        if (_hasTurn || _array.Length > ScratchArrays.PooledBytesMax)
        {
            Dispose();
        }
    }

    /// <summary>Returns free space to write to: at least one byte, and all that the array has.</summary>
    public Span<byte> Room()
    {
        if (Length == _array.Length)
        {
            Grow(Length + 1);
        }

        return _array.AsSpan(Length, Math.Min(_array.Length, _capacityMax) - Length);
    }

    /// <summary>Returns space for exactly <paramref name="bytes"/>. The caller has checked <see cref="LeftBytes"/>.</summary>
    public Span<byte> Room(int bytes)
    {
        Reserve(bytes);
        return _array.AsSpan(Length, bytes);
    }

    /// <summary>Grows the buffer in advance, up to the limit, for an expected number of bytes.</summary>
    public void Reserve(int bytes)
    {
        long needed = Math.Min((long)Length + bytes, _capacityMax);
        if (needed > _array.Length)
        {
            Grow((int)needed);
        }
    }

    public void Advance(int bytes) => Length += bytes;

    public void Dispose()
    {
        (byte[] array, bool hadTurn) = (_array, _hasTurn);
        (_array, _hasTurn, Length) = ([], false, 0);
        if (hadTurn)
        {
            _turns!.End(array);
        }
        else
        {
            ScratchArrays.Return(array);
        }
    }

    private void Grow(int bytes)
    {
        if (_turns is not null && bytes > UnpackingTurns.FreeBytes)
        {
            GrowInTurn(bytes, _turns);
            return;
        }

        long doubled = Math.Max(_array.Length * 2L, BytesMin);
        ScratchArrays.Return(MoveTo(ScratchArrays.Rent((int)Math.Min(Math.Max(bytes, doubled), _capacityMax))));
    }

    private void GrowInTurn(int bytes, UnpackingTurns turns)
    {
        if (!_hasTurn)
        {
            // The pool's array must not become a turn's, and a turn must end even if there is no memory for a larger array.
            byte[] left = turns.Begin();
            try
            {
                ScratchArrays.Return(MoveTo(left.Length >= bytes ? left : AllocateFor(bytes)));
                _hasTurn = true;
            }
            finally
            {
                if (!_hasTurn)
                {
                    turns.End(left);
                }
            }
        }
        else
        {
            MoveTo(AllocateFor(bytes));
        }
    }

    // Few and large steps leave little garbage.
    private byte[] AllocateFor(int bytes) => GC.AllocateUninitializedArray<byte>((int)Math.Min(Math.Max(bytes, _array.Length * 3L), _capacityMax));

    // Returns the former array.
    private byte[] MoveTo(byte[] larger)
    {
        Span.CopyTo(larger);
        (byte[] former, _array) = (_array, larger);
        return former;
    }
}
