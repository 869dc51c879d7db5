using System.Buffers.Binary;
using StreamHouse.Schemas.Model;
using static Google.Protobuf.WireFormat;

namespace StreamHouse.Schemas.Protobuf;

/// <summary>Writes Protobuf's encoding, up to <see cref="SchemaLimits.EncodedBytesMax"/>.</summary>
internal sealed class WireWriter
{
    private byte[] _bytes = new byte[32];
    private int _length;

    public byte[] ToArray() => _bytes[.._length];

    public void WriteVarint(ulong value)
    {
        for (; value >= 0x80; value >>= 7)
        {
            Append(1)[0] = (byte)(value | 0x80);
        }
        Append(1)[0] = (byte)value;
    }

    /// <summary>Writes a number without a tag.</summary>
    public void WriteBits(WireType wire, ulong bits)
    {
        if (wire == WireType.Varint)
        {
            WriteVarint(bits);
        }
        else if (wire == WireType.Fixed32)
        {
            BinaryPrimitives.WriteUInt32LittleEndian(Append(4), (uint)bits);
        }
        else
        {
            BinaryPrimitives.WriteUInt64LittleEndian(Append(8), bits);
        }
    }

    /// <summary>Writes a number with its tag, unless the field omits it.</summary>
    public void WriteNumber(ProtoField field, ulong bits)
    {
        if (bits != 0 || !field.OmitsZero)
        {
            WriteVarint(MakeTag(field.Number, field.Wire));
            WriteBits(field.Wire, bits);
        }
    }

    /// <summary>Writes a string, bytes, a message, a group or packed numbers with the tag, unless the field omits them.</summary>
    public void WriteBytes(ProtoField field, ReadOnlySpan<byte> content)
    {
        if (field.Wire == WireType.StartGroup)
        {
            WriteVarint(MakeTag(field.Number, WireType.StartGroup));
            content.CopyTo(Append(content.Length));
            WriteVarint(MakeTag(field.Number, WireType.EndGroup));
        }
        else if (!content.IsEmpty || !field.OmitsZero)
        {
            WriteVarint(MakeTag(field.Number, WireType.LengthDelimited));
            WriteVarint((ulong)content.Length);
            content.CopyTo(Append(content.Length));
        }
    }

    private Span<byte> Append(int count)
    {
        if (count > SchemaLimits.EncodedBytesMax - _length)
        {
            throw new InvalidDataException($"$: The payload would have more than {SchemaLimits.EncodedBytesMax} bytes.");
        }
        if (_length + count > _bytes.Length)
        {
            Array.Resize(ref _bytes, Math.Max(2 * _bytes.Length, _length + count));
        }
        _length += count;
        return _bytes.AsSpan(_length - count, count);
    }
}
