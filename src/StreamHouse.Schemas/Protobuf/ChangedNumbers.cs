using StreamHouse.Schemas.Model;
using static Google.Protobuf.WireFormat;
using ProtoType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace StreamHouse.Schemas.Protobuf;

/// <summary>Finds numbers that a reader decodes without an error, but as other values, because its field has another type.</summary>
internal static class ChangedNumbers
{
    public static PayloadFault? Find(ProtoMessage writer, ProtoMessage reader, ReadOnlySpan<byte> rest, int depth)
    {
        while (depth <= WireReader.DepthMax && WireReader.TryTag(ref rest, out int number, out WireType wire)
            && WireReader.TryValue(ref rest, number, wire, depth, out ReadOnlySpan<byte> content))
        {
            if (writer.Find(number) is { } written && reader.Find(number) is { } read && Find(written, read, content, depth) is { } fault)
            {
                return fault with { Field = $".{read.Name}{fault.Field}" };
            }
        }
        return null;
    }

    // The content is a message, one number, or packed numbers.
    private static PayloadFault? Find(ProtoField written, ProtoField read, ReadOnlySpan<byte> content, int depth)
    {
        if (written.Message is { } writer && read.Message is { } reader)
        {
            return Find(writer, reader, content, depth + 1);
        }
        while (written.IsNumeric && read.IsNumeric && written.Type != read.Type && WireReader.TryNumber(ref content, written.Wire, out ulong bits))
        {
            if (bits != 0 && ValueOf(written.Type, bits) != ValueOf(read.Type, bits))
            {
                return new PayloadFault("", $"It was written as {written.TypeName}, and is another number as {read.TypeName}.");
            }
        }
        return null;
    }

    // Null for floating point, whose bits mean something else in every other type.
    private static Int128? ValueOf(ProtoType type, ulong bits) => type switch
    {
        ProtoType.Int32 or ProtoType.Enum or ProtoType.Sfixed32 => (int)bits,
        ProtoType.Int64 or ProtoType.Sfixed64 => (long)bits,
        ProtoType.Uint32 or ProtoType.Fixed32 => (uint)bits,
        ProtoType.Uint64 or ProtoType.Fixed64 => bits,
        ProtoType.Sint32 => (int)((uint)bits >> 1) ^ -(int)(bits & 1),
        ProtoType.Sint64 => (long)(bits >> 1) ^ -(long)(bits & 1),
        ProtoType.Bool => 1,
        _ => null,
    };
}
