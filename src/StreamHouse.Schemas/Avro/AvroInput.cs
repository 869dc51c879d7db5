using System.Runtime.CompilerServices;

namespace StreamHouse.Schemas.Avro;

/// <summary>Reads the parts of Avro's binary encoding. It neither throws nor allocates.</summary>
internal ref struct AvroInput(ReadOnlySpan<byte> bytes)
{
    private readonly ReadOnlySpan<byte> _bytes = bytes;

    public int Position { get; set; }

    public readonly int Remaining => _bytes.Length - Position;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool TryReadLong(out long number)
    {
        int position = Position;
        if ((uint)position < (uint)_bytes.Length && _bytes[position] is < 0x80 and byte only)
        {
            Position = position + 1;
            number = (only >> 1) ^ -(only & 1);
            return true;
        }
        return TryReadSeveralBytes(out number);
    }

    /// <summary>Reads the index of a symbol or a branch.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool TryReadIndex(int count, out int index)
    {
        bool isValid = TryReadLong(out long number) && (ulong)number < (ulong)count;
        index = (int)number;
        return isValid;
    }

    /// <summary>Reads a length and that many bytes.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool TryReadBytes(out ReadOnlySpan<byte> value) => TryTake(TryReadLong(out long length) ? length : -1, out value);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool TryTake(long length, out ReadOnlySpan<byte> value)
    {
        if ((ulong)length > (ulong)Remaining)
        {
            value = default;
            return false;
        }
        value = _bytes.Slice(Position, (int)length);
        Position += (int)length;
        return true;
    }

    /// <summary>Reads the head of a block of items. A count of zero ends the array or map.</summary>
    /// <param name="count">The number of items.</param>
    /// <param name="size">The bytes that the block claims to have, or null.</param>
    public bool TryReadBlock(out long count, out long? size)
    {
        size = null;
        if (!TryReadLong(out count) || count == long.MinValue)
        {
            return false;
        }
        if (count >= 0)
        {
            return true;
        }
        bool isValid = TryReadLong(out long claimed);
        (count, size) = (-count, claimed);
        return isValid;
    }

    private bool TryReadSeveralBytes(out long number)
    {
        ReadOnlySpan<byte> rest = _bytes[Position..];
        ulong bits = 0;
        for (int i = 0; i < rest.Length && (i < 9 || rest[i] <= 1); i++)
        {
            bits |= (ulong)(rest[i] & 0x7f) << (7 * i);
            if (rest[i] < 0x80)
            {
                Position += i + 1;
                number = (long)(bits >> 1) ^ -(long)(bits & 1);
                return true;
            }
        }
        number = 0;
        return false;
    }
}
