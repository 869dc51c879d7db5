using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using StreamHouse.Contracts.Groups;

namespace StreamHouse.Broker.Groups;

/// <summary>Writes the fields of stored members.</summary>
internal static class MembershipFields
{
    public static void WriteVersion(ArrayBufferWriter<byte> output, ushort version)
    {
        BinaryPrimitives.WriteUInt16BigEndian(output.GetSpan(sizeof(ushort)), version);
        output.Advance(sizeof(ushort));
    }

    public static void Write(ArrayBufferWriter<byte> output, int value)
    {
        BinaryPrimitives.WriteInt32BigEndian(output.GetSpan(sizeof(int)), value);
        output.Advance(sizeof(int));
    }

    public static void Write(ArrayBufferWriter<byte> output, string text) => Write(output, Encoding.UTF8.GetBytes(text));

    public static void Write(ArrayBufferWriter<byte> output, ReadOnlySpan<byte> bytes)
    {
        Write(output, bytes.Length);
        output.Write(bytes);
    }

    public static void WriteNames(ArrayBufferWriter<byte> output, string[] names)
    {
        Write(output, names.Length);
        foreach (string name in names)
        {
            Write(output, name);
        }
    }

    public static string[] ReadNames(ref MembershipReader input)
    {
        List<string> names = [];
        for (int left = input.Int32(); left > 0; left--)
        {
            names.Add(input.Text());
        }
        return [.. names];
    }

    public static void Write(ArrayBufferWriter<byte> output, IReadOnlyList<GroupProtocol> protocols)
    {
        Write(output, protocols.Count);
        foreach (GroupProtocol protocol in protocols)
        {
            Write(output, protocol.Name);
            Write(output, protocol.Metadata.Span);
        }
    }
}

/// <summary>Reads what <see cref="MembershipFields"/> has written. Throws <see cref="InvalidDataException"/> at the end of the bytes.</summary>
internal struct MembershipReader(ReadOnlyMemory<byte> left)
{
    private ReadOnlyMemory<byte> _left = left;

    public readonly bool IsAtEnd => _left.IsEmpty;

    public ushort UInt16() => BinaryPrimitives.ReadUInt16BigEndian(Take(sizeof(ushort)).Span);

    public int Int32() => BinaryPrimitives.ReadInt32BigEndian(Take(sizeof(int)).Span);

    public ReadOnlyMemory<byte> Bytes() => Take(Int32());

    public string Text() => Encoding.UTF8.GetString(Bytes().Span);

    public List<GroupProtocol> Protocols()
    {
        List<GroupProtocol> protocols = [];
        for (int count = Int32(); count > 0; count--)
        {
            protocols.Add(new GroupProtocol(Text(), Bytes()));
        }
        return protocols;
    }

    public ReadOnlyMemory<byte> Take(int bytes)
    {
        if (bytes < 0 || bytes > _left.Length)
        {
            throw new InvalidDataException("It ends too early.");
        }
        ReadOnlyMemory<byte> taken = _left[..bytes];
        _left = _left[bytes..];
        return taken;
    }
}
