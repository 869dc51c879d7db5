using System.Buffers.Binary;

namespace StreamHouse.Schemas.Avro;

/// <summary>Writes the parts of Avro's binary encoding.</summary>
internal sealed class AvroOutput
{
    private readonly List<byte> _bytes = [];

    public int Length => _bytes.Count;

    /// <summary>Drops what was written after the first <paramref name="length"/> bytes.</summary>
    public void Truncate(int length) => _bytes.RemoveRange(length, _bytes.Count - length);

    public void Write(ReadOnlySpan<byte> bytes) => _bytes.AddRange(bytes);

    public void WriteBytes(ReadOnlySpan<byte> bytes)
    {
        WriteLong(bytes.Length);
        Write(bytes);
    }

    public void WriteLong(long number)
    {
        ulong bits = (ulong)((number << 1) ^ (number >> 63));
        for (; bits >= 0x80; bits >>= 7)
        {
            _bytes.Add((byte)(bits | 0x80));
        }
        _bytes.Add((byte)bits);
    }

    public void WriteFloat(float number)
    {
        Span<byte> bytes = stackalloc byte[sizeof(float)];
        BinaryPrimitives.WriteSingleLittleEndian(bytes, number);
        Write(bytes);
    }

    public void WriteDouble(double number)
    {
        Span<byte> bytes = stackalloc byte[sizeof(double)];
        BinaryPrimitives.WriteDoubleLittleEndian(bytes, number);
        Write(bytes);
    }

    public byte[] ToArray() => [.. _bytes];
}
