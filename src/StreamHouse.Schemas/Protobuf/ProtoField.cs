using static Google.Protobuf.WireFormat;
using ProtoType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace StreamHouse.Schemas.Protobuf;

/// <summary>A field or an extension with its resolved type. It does not change after its file has been built.</summary>
internal sealed class ProtoField(string name, int number)
{
    public const int NumberMax = (1 << 29) - 1;

    /// <summary>The name. That of an extension is a full name.</summary>
    public string Name { get; } = name;

    public int Number => number;

    public string JsonName { get; init; } = name;

    public bool IsRepeated { get; init; }

    /// <summary>The name of its oneof. A proto3 field with the label <c>optional</c> has none.</summary>
    public string? Oneof { get; init; }

    /// <summary>The full name of the message that an extension extends.</summary>
    public string? Extendee { get; init; }

    public ProtoMessage? Message { get; init; }

    public ProtoEnum? Enum { get; init; }

    public ProtoType Type
    {
        get;
        set
        {
            field = value;
            Wire = value switch
            {
                ProtoType.String or ProtoType.Bytes or ProtoType.Message => WireType.LengthDelimited,
                ProtoType.Double or ProtoType.Fixed64 or ProtoType.Sfixed64 => WireType.Fixed64,
                ProtoType.Float or ProtoType.Fixed32 or ProtoType.Sfixed32 => WireType.Fixed32,
                ProtoType.Group => WireType.StartGroup,
                _ => WireType.Varint,
            };
        }
    }

    /// <summary>The wire type of one value.</summary>
    public WireType Wire { get; private set; }

    public bool IsPacked { get; set; }

    /// <summary>Whether writers leave out the value zero, as in proto3.</summary>
    public bool OmitsZero { get; set; }

    /// <summary>Its place in <see cref="ProtoMessage.Required"/>, or -1.</summary>
    public int RequiredIndex { get; set; } = -1;

    public bool IsRequired => RequiredIndex >= 0;

    public bool IsNumeric => Wire is WireType.Varint or WireType.Fixed32 or WireType.Fixed64;

    public bool IsMap => Message is { IsMapEntry: true };

    public string TypeName => Message?.FullName ?? Enum?.FullName ?? ProtoNames.KeywordOf(Type);

    /// <summary>Whether an integer type or an enum can hold the number.</summary>
    public static bool Holds(ProtoType type, Int128 value) => type switch
    {
        ProtoType.Int32 or ProtoType.Sint32 or ProtoType.Sfixed32 or ProtoType.Enum => value >= int.MinValue && value <= int.MaxValue,
        ProtoType.Int64 or ProtoType.Sint64 or ProtoType.Sfixed64 => value >= long.MinValue && value <= long.MaxValue,
        ProtoType.Uint32 or ProtoType.Fixed32 => value >= 0 && value <= uint.MaxValue,
        ProtoType.Uint64 or ProtoType.Fixed64 => value >= 0 && value <= ulong.MaxValue,
        _ => false,
    };

    /// <summary>Returns the integer that the bits of a varint or a fixed value stand for.</summary>
    public Int128 IntegerOf(ulong bits) => Type switch
    {
        ProtoType.Uint32 or ProtoType.Uint64 or ProtoType.Fixed32 or ProtoType.Fixed64 => (Int128)bits,
        ProtoType.Sint32 or ProtoType.Sint64 => (Int128)WireReader.Unzigzag(bits),
        ProtoType.Sfixed32 or ProtoType.Enum => (Int128)(int)bits,
        _ => (Int128)(long)bits,
    };

    /// <summary>The opposite of <see cref="IntegerOf"/>. Returns null if the type cannot hold the number.</summary>
    public ulong? BitsOf(Int128 value) => !Holds(Type, value) ? null
        : Type is ProtoType.Sint32 or ProtoType.Sint64 ? (ulong)(((long)value << 1) ^ ((long)value >> 63)) : (ulong)value;

    /// <summary>Returns the bits of a float or a double.</summary>
    public ulong BitsOfFloating(double value) => Type == ProtoType.Float
        ? float.IsNaN((float)value) ? 0x7fc00000 : BitConverter.SingleToUInt32Bits((float)value)
        : double.IsNaN(value) ? 0x7ff8000000000000 : BitConverter.DoubleToUInt64Bits(value);
}
