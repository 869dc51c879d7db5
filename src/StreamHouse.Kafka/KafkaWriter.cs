using System.Buffers.Binary;
using System.Numerics;
using System.Text;

namespace StreamHouse.Kafka;

/// <summary>Writes the protocol's types to a <see cref="KafkaBuffer"/>. Has no state and needs no flush.</summary>
public readonly ref struct KafkaWriter
{
    /// <summary>Maximum length of an error message in characters.</summary>
    public const int ErrorMessageCharsMax = 500;

    private readonly KafkaBuffer _buffer;

    /// <summary>Creates a writer that appends to <paramref name="buffer"/>.</summary>
    /// <param name="buffer">The destination, which stays the caller's.</param>
    public KafkaWriter(KafkaBuffer buffer) => _buffer = buffer;

    /// <summary>Bytes in the buffer.</summary>
    public int Position => _buffer.Length;

    /// <summary>Writes one byte.</summary>
    public void WriteInt8(sbyte value) => _buffer.Take(sizeof(sbyte))[0] = (byte)value;

    /// <summary>Writes 1 or 0.</summary>
    public void WriteBool(bool value) => _buffer.Take(sizeof(byte))[0] = value ? (byte)1 : (byte)0;

    /// <summary>Writes two bytes, big-endian.</summary>
    public void WriteInt16(short value) => BinaryPrimitives.WriteInt16BigEndian(_buffer.Take(sizeof(short)), value);

    /// <summary>Writes two bytes, big-endian.</summary>
    public void WriteUInt16(ushort value) => BinaryPrimitives.WriteUInt16BigEndian(_buffer.Take(sizeof(ushort)), value);

    /// <summary>Writes four bytes, big-endian.</summary>
    public void WriteInt32(int value) => BinaryPrimitives.WriteInt32BigEndian(_buffer.Take(sizeof(int)), value);

    /// <summary>Writes eight bytes, big-endian.</summary>
    public void WriteInt64(long value) => BinaryPrimitives.WriteInt64BigEndian(_buffer.Take(sizeof(long)), value);

    /// <summary>Writes a floating-point number of eight bytes, big-endian.</summary>
    public void WriteFloat64(double value) => BinaryPrimitives.WriteDoubleBigEndian(_buffer.Take(sizeof(double)), value);

    /// <summary>Writes an error code.</summary>
    public void WriteErrorCode(KafkaErrorCode value)
    {
        WriteInt16((short)value);
        if (value != KafkaErrorCode.None)
        {
            _buffer.Errors++;
            _buffer.ErrorWritten?.Invoke(value);
        }
    }

    /// <summary>Writes an id: 16 bytes, big-endian.</summary>
    public void WriteUuid(Guid value) => value.TryWriteBytes(_buffer.Take(16), bigEndian: true, out _);

    /// <summary>Writes an unsigned variable-length integer.</summary>
    public void WriteUnsignedVarint(uint value)
    {
        while (value >= 0x80)
        {
            WriteInt8((sbyte)(value | 0x80));
            value >>= 7;
        }

        WriteInt8((sbyte)value);
    }

    /// <summary>Writes a string or null.</summary>
    /// <param name="value">The string.</param>
    /// <param name="flexible">Whether the version has compact lengths.</param>
    /// <exception cref="ArgumentOutOfRangeException">The version is not flexible and the string takes more than 32,767 bytes.</exception>
    public void WriteNullableString(string? value, bool flexible)
    {
        if (value is null)
        {
            WriteStringLength(-1, flexible);
            return;
        }

        int bytes = Encoding.UTF8.GetByteCount(value);
        WriteStringLength(bytes, flexible);
        Encoding.UTF8.GetBytes(value, _buffer.Take(bytes));
    }

    /// <summary>
    /// Writes an error message or null. Messages over <see cref="ErrorMessageCharsMax"/> characters are cut, because they may quote a client's input, and
    /// versions that are not flexible cannot express long strings.
    /// </summary>
    /// <param name="value">The message.</param>
    /// <param name="flexible">Whether the version has compact lengths.</param>
    public void WriteErrorMessage(string? value, bool flexible)
    {
        if (value is { Length: > ErrorMessageCharsMax })
        {
            int cut = char.IsHighSurrogate(value[ErrorMessageCharsMax - 1]) ? ErrorMessageCharsMax - 1 : ErrorMessageCharsMax;
            value = $"{value.AsSpan(0, cut)}…";
        }

        WriteNullableString(value, flexible);
    }

    /// <summary>Writes a string; null becomes empty.</summary>
    /// <param name="value">The string.</param>
    /// <param name="flexible">Whether the version has compact lengths.</param>
    /// <exception cref="ArgumentOutOfRangeException">The version is not flexible and the string takes more than 32,767 bytes.</exception>
    public void WriteString(string? value, bool flexible) => WriteNullableString(value ?? "", flexible);

    /// <summary>Writes a string that is already UTF-8.</summary>
    /// <param name="utf8">Its bytes.</param>
    /// <param name="flexible">Whether the version has compact lengths.</param>
    /// <exception cref="ArgumentOutOfRangeException">The version is not flexible and there are more than 32,767 bytes.</exception>
    public void WriteString(ReadOnlySpan<byte> utf8, bool flexible)
    {
        WriteStringLength(utf8.Length, flexible);
        WriteRaw(utf8);
    }

    /// <summary>Writes bytes or null.</summary>
    /// <param name="value">The bytes.</param>
    /// <param name="flexible">Whether the version has compact lengths.</param>
    public void WriteNullableBytes(byte[]? value, bool flexible)
    {
        WriteCount(value?.Length ?? -1, flexible);
        WriteRaw(value);
    }

    /// <summary>Writes bytes.</summary>
    /// <param name="value">The bytes.</param>
    /// <param name="flexible">Whether the version has compact lengths.</param>
    public void WriteBytes(ReadOnlySpan<byte> value, bool flexible)
    {
        WriteCount(value.Length, flexible);
        WriteRaw(value);
    }

    /// <summary>Writes the length of an array or of bytes. The caller writes the content next.</summary>
    /// <param name="count">Number of elements or bytes; -1 for null.</param>
    /// <param name="flexible">Whether the version has compact lengths.</param>
    public void WriteCount(int count, bool flexible)
    {
        if (flexible)
        {
            WriteUnsignedVarint((uint)(count + 1));
        }
        else
        {
            WriteInt32(count);
        }
    }

    /// <summary>Writes an empty section of tagged fields.</summary>
    public void WriteNoTaggedFields() => WriteInt8(0);

    /// <summary>Begins a tagged field. The caller writes its value next.</summary>
    /// <param name="tag">The tag.</param>
    /// <returns>The start of the value, to pass to <see cref="EndTaggedField"/>.</returns>
    public int BeginTaggedField(uint tag)
    {
        WriteUnsignedVarint(tag);
        WriteInt8(0);
        return _buffer.Length;
    }

    /// <summary>Ends a tagged field by writing its size in front of it.</summary>
    /// <param name="start">From <see cref="BeginTaggedField"/>.</param>
    public void EndTaggedField(int start)
    {
        int size = _buffer.Length - start;
        int sizeBytes = UnsignedVarintBytes((uint)size);
        if (sizeBytes > 1)
        {
            _buffer.Take(sizeBytes - 1);
            _buffer.WrittenSpan.Slice(start, size).CopyTo(_buffer.WrittenSpan[(start + sizeBytes - 1)..]);
        }

        Span<byte> at = _buffer.WrittenSpan[(start - 1)..];
        uint left = (uint)size;
        for (int i = 0; i < sizeBytes - 1; i++, left >>= 7)
        {
            at[i] = (byte)(left | 0x80);
        }

        at[sizeBytes - 1] = (byte)left;
    }

    /// <summary>Writes bytes as they are.</summary>
    public void WriteRaw(ReadOnlySpan<byte> bytes) => bytes.CopyTo(_buffer.Take(bytes.Length));

    /// <summary>Overwrites four bytes.</summary>
    /// <param name="position">Their position, from <see cref="Position"/>.</param>
    /// <param name="value">The new value.</param>
    public void PatchInt32(int position, int value) => BinaryPrimitives.WriteInt32BigEndian(_buffer.WrittenSpan[position..], value);

    /// <summary>The size that <see cref="WriteUnsignedVarint"/> writes: 1 to 5 bytes.</summary>
    internal static int UnsignedVarintBytes(uint value) => (38 - BitOperations.LeadingZeroCount(value | 1)) / 7;

    private void WriteStringLength(int bytes, bool flexible)
    {
        if (flexible)
        {
            WriteUnsignedVarint((uint)(bytes + 1));
            return;
        }

        ArgumentOutOfRangeException.ThrowIfGreaterThan(bytes, short.MaxValue);
        WriteInt16((short)bytes);
    }
}
