using System.Globalization;
using System.Text;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using StreamHouse.Schemas.Model;
using static Google.Protobuf.WireFormat;
using ProtoType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace StreamHouse.Schemas.Protobuf;

/// <summary>Prints the encoded options of a descriptor. It leaves out the numbers that no imported file defines, because they have no name.</summary>
internal sealed class OptionPrinter(FileDraft draft, ImportedSymbols symbols)
{
    private int _charsLeft = 8 * SchemaLimits.TextCharsMax;

    /// <summary>Returns each option as <c>name = value</c>, sorted by name.</summary>
    public List<string> Print(IMessage owner)
    {
        List<string> options = [];
        FieldDescriptor slot = owner.Descriptor.FindFieldByName("options");
        if (slot.Accessor.GetValue(owner) is IMessage encoded)
        {
            PrintFields(OptionEncoder.OptionsOf(owner).Message, encoded.ToByteArray(), 1, options);
        }
        options.AddRange(draft.UnknownOptions.GetValueOrDefault(owner).Texts ?? []);
        return [.. options.OrderBy(option => option[..option.IndexOf('=')], StringComparer.Ordinal)];
    }

    private static string PrintNumber(ProtoField field, ulong bits) => field.Type switch
    {
        ProtoType.Bool => bits == 0 ? "false" : "true",
        ProtoType.Float => ProtoConstant.Print(BitConverter.UInt32BitsToSingle((uint)bits), isFloat: true),
        ProtoType.Double => ProtoConstant.Print(BitConverter.UInt64BitsToDouble(bits), isFloat: false),
        _ => field.Enum?.Names.GetValueOrDefault((int)bits) ?? field.IntegerOf(bits).ToString(CultureInfo.InvariantCulture),
    };

    private static InvalidDataException Malformed() => new($"The value of an option is malformed, or has more than {ProtoTokens.DepthMax} levels.");

    private void PrintFields(ProtoMessage message, ReadOnlySpan<byte> rest, int depth, List<string> output)
    {
        while (!rest.IsEmpty)
        {
            if (depth > ProtoTokens.DepthMax || !WireReader.TryTag(ref rest, out int number, out WireType wire)
                || !WireReader.TryValue(ref rest, number, wire, depth, out ReadOnlySpan<byte> content))
            {
                throw Malformed();
            }
            if ((message.Find(number) ?? symbols.FindExtension(message, number)) is not { } field)
            {
                continue;
            }
            if (wire != field.Wire && !(wire == WireType.LengthDelimited && field.IsRepeated && field.IsNumeric))
            {
                throw Malformed();
            }
            string name = field.Extendee is not null ? depth == 1 ? $"({symbols.NameOf(field)})" : $"[{symbols.NameOf(field)}]" : field.Name;
            name += depth == 1 ? " = " : ": ";
            if (field.Message is not null)
            {
                List<string> fields = [];
                PrintFields(field.Message, content, depth + 1, fields);
                Add(output, name, new StringBuilder("{ ").AppendJoin(", ", fields).Append(" }").ToString());
            }
            else if (!field.IsNumeric)
            {
                Add(output, name, $"\"{ProtoConstant.Escape(content, field.Type == ProtoType.String)}\"");
            }
            while (field.IsNumeric && !content.IsEmpty)
            {
                Add(output, name, WireReader.TryNumber(ref content, field.Wire, out ulong bits) ? PrintNumber(field, bits) : throw Malformed());
            }
        }
    }

    // One byte of a packed value becomes a whole statement.
    private void Add(List<string> output, string name, string value)
    {
        _charsLeft -= name.Length + value.Length + 16;
        output.Add(_charsLeft >= 0 ? name + value : throw new InvalidDataException("Its options are too large as text."));
    }
}
