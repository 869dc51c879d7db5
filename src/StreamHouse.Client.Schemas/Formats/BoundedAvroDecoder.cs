using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;

namespace StreamHouse.Client.Schemas.Formats;

/// <summary>Reads Avro's binary encoding. The library's own decoder would allocate any length that a payload claims.</summary>
internal sealed class BoundedAvroDecoder(ReadOnlyMemory<byte> payload) : Avro.IO.Decoder
{
    // An item can have no bytes, such as a null.
    private const int EmptyItemsMax = 1 << 16;
    private const int DepthMax = 200;

    private ReadOnlyMemory<byte> _rest = payload;
    private long _itemsLeft = (long)payload.Length + EmptyItemsMax;
    private int _depth;

    /// <summary>Reads one level deeper. The library recurses for each level of a payload, and a stack overflow would end the program.</summary>
    public static object Nested(Avro.IO.Decoder decoder, Func<object> read)
    {
        // The library reads the default of a field with a decoder of its own.
        if (decoder is not BoundedAvroDecoder bounded)
        {
            return read();
        }
        if (++bounded._depth > DepthMax || !RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            throw new InvalidDataException("The payload is nested too deeply.");
        }
        Exception failure;
        try
        {
            object value = read();
            bounded._depth--;
            return value;
        }
        catch (Exception e)
        {
            failure = e;
        }
        // The library throws again inside its catch block, on top of the stack of the first throw. Leaving the block frees that stack.
        throw failure;
    }

    public void ReadNull()
    {
    }

    public bool ReadBoolean() => Take(1)[0] switch
    {
        0 => false,
        1 => true,
        _ => throw new InvalidDataException("A boolean is neither 0 nor 1."),
    };

    public int ReadInt() => ReadLong() is >= int.MinValue and <= int.MaxValue and var number
        ? (int)number : throw new InvalidDataException("An int has more than 32 bits.");

    public long ReadLong()
    {
        ulong zigzag = 0;
        for (int shift = 0; shift < 64; shift += 7)
        {
            byte next = Take(1)[0];
            zigzag |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
            {
                return (long)(zigzag >> 1) ^ -(long)(zigzag & 1);
            }
        }
        throw new InvalidDataException("A number has more than 64 bits.");
    }

    public float ReadFloat() => BinaryPrimitives.ReadSingleLittleEndian(Take(sizeof(float)));

    public double ReadDouble() => BinaryPrimitives.ReadDoubleLittleEndian(Take(sizeof(double)));

    public byte[] ReadBytes() => Take(ReadLong()).ToArray();

    public string ReadString() => Encoding.UTF8.GetString(Take(ReadLong()));

    public int ReadEnum() => ReadInt();

    public int ReadUnionIndex() => ReadInt();

    public long ReadArrayStart() => ReadBlockCount();

    public long ReadArrayNext() => ReadBlockCount();

    public long ReadMapStart() => ReadBlockCount();

    public long ReadMapNext() => ReadBlockCount();

    public void ReadFixed(byte[] buffer) => Take(buffer.Length).CopyTo(buffer);

    public void ReadFixed(byte[] buffer, int start, int length) => Take(length).CopyTo(buffer.AsSpan(start));

    public void SkipNull() => ReadNull();

    public void SkipBoolean() => Take(1);

    public void SkipInt() => ReadLong();

    public void SkipLong() => ReadLong();

    public void SkipFloat() => Take(sizeof(float));

    public void SkipDouble() => Take(sizeof(double));

    public void SkipBytes() => Take(ReadLong());

    public void SkipString() => SkipBytes();

    public void SkipEnum() => ReadLong();

    public void SkipUnionIndex() => ReadLong();

    public void SkipFixed(int len) => Take(len);

    private long ReadBlockCount()
    {
        long count = ReadInt();
        if (count < 0)
        {
            // A negative count is followed by the block's size.
            SkipLong();
            count = -count;
        }
        return (_itemsLeft -= count) >= 0 ? count : throw new InvalidDataException("The payload claims more items than it can have.");
    }

    private ReadOnlySpan<byte> Take(long length)
    {
        if (length < 0 || length > _rest.Length)
        {
            throw new InvalidDataException("The payload ends before its schema does.");
        }
        ReadOnlySpan<byte> taken = _rest.Span[..(int)length];
        _rest = _rest[(int)length..];
        return taken;
    }
}
