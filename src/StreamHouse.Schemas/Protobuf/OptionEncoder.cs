using Google.Protobuf;
using Google.Protobuf.Reflection;
using ProtoType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace StreamHouse.Schemas.Protobuf;

/// <summary>Encodes the written options of one part of a descriptor. Equal values give equal bytes, however they were written.</summary>
internal sealed class OptionEncoder(FileDraft draft, IMessage owner, Scope scope)
{
    private static readonly Comparer<byte[]> ByBytes = Comparer<byte[]>.Create((a, b) => a.AsSpan().SequenceCompareTo(b));

    // All elements of a list share one name, which may be long.
    private readonly Dictionary<(ProtoMessage, string, bool), ProtoField?> _found = [];

    /// <summary>Returns the field <c>options</c> of a part of a descriptor, and its message.</summary>
    public static (FieldDescriptor Slot, ProtoMessage Message) OptionsOf(IMessage owner)
    {
        FieldDescriptor slot = owner.Descriptor.FindFieldByName("options");
        return (slot, WellKnownFiles.Descriptor.Symbols[slot.MessageType.Name].Message!);
    }

    /// <param name="name">The owner's name in its scope.</param>
    /// <exception cref="InvalidDataException">A value does not fit its option.</exception>
    public void Apply(string name)
    {
        (FieldDescriptor slot, ProtoMessage message) = OptionsOf(owner);
        ILookup<bool, (OptionNode Node, string Text)> byKnown = draft.Options[owner].ToLookup(option => IsKnown(message, option.Node));
        if (byKnown[false].Any())
        {
            draft.UnknownOptions[owner] = ($"{scope.Symbol.FullName}.{name}", [.. byKnown[false].Select(option => option.Text)]);
        }
        if (Encode(message, byKnown[true].Select(option => option.Node)) is { Length: > 0 } bytes)
        {
            slot.Accessor.SetValue(owner, slot.MessageType.Parser.ParseFrom(bytes));
        }
    }

    private static ulong? BitsOf(ProtoField field, ProtoConstant value) => field.Type switch
    {
        ProtoType.Bool => value.IsNegative ? null : value.Text switch
        {
            "true" or "True" or "t" or "1" => 1,
            "false" or "False" or "f" or "0" => 0,
            _ => null,
        },
        ProtoType.Float or ProtoType.Double => value.Floating is { } number ? field.BitsOfFloating(number) : null,
        ProtoType.Enum when value.Word is { } word => field.Enum!.Numbers.TryGetValue(word, out int number) ? field.BitsOf(number) : null,
        _ => value.Integer is { } integer ? field.BitsOf(integer) : null,
    };

    private ProtoField? Find(ProtoMessage message, OptionNode node)
    {
        (ProtoMessage, string, bool) key = (message, node.Name, node.IsExtension);
        return _found.TryGetValue(key, out ProtoField? field) ? field : _found[key] = Resolve(message, node);
    }

    private ProtoField? Resolve(ProtoMessage message, OptionNode node)
    {
        if (node.IsExtension)
        {
            return scope.Find(node.Name, symbol => symbol.Extension?.Extendee == message.FullName)?.Extension;
        }

        // A group goes by the name of its message. Only protoc itself may set uninterpreted_option.
        return message.Find(node.Name) is { Name: not "uninterpreted_option" } field && field.Name == node.Name ? field
            : message.Find(node.Name.ToLowerInvariant()) is { Type: ProtoType.Group } group ? group : null;
    }

    private bool IsKnown(ProtoMessage message, OptionNode node) => Find(message, node) is { } field
        && (field.Message is null || node.Children is null || node.Children.TrueForAll(child => IsKnown(field.Message, child)));

    private byte[] Encode(ProtoMessage message, IEnumerable<OptionNode> nodes)
    {
        WireWriter output = new();
        foreach (IGrouping<ProtoField, OptionNode> values in nodes.GroupBy(node => Find(message, node)!).OrderBy(group => group.Key.Number))
        {
            ProtoField field = values.Key;
            Require(values.All(node => node.Children is null == field.Message is null), field, "has a value of the wrong type");
            if (field.Message is { } inner)
            {
                IEnumerable<byte[]> encoded = field.IsRepeated ? values.Select(node => Encode(inner, node.Children!))
                    : [Encode(inner, values.SelectMany(node => node.Children!))];
                foreach (byte[] bytes in field.IsMap ? encoded.Order(ByBytes) : encoded)
                {
                    output.WriteBytes(field, bytes);
                }
                continue;
            }
            Require(field.IsRepeated || values.Count() == 1, field, "is set twice");
            foreach (OptionNode node in values)
            {
                WriteScalar(field, node.Constant!, output);
            }
        }
        return output.ToArray();
    }

    private void WriteScalar(ProtoField field, ProtoConstant value, WireWriter output)
    {
        if (field.IsNumeric)
        {
            ulong? bits = BitsOf(field, value);
            Require(bits is not null, field, "has a value of the wrong type");
            output.WriteNumber(field, bits.GetValueOrDefault());
        }
        else
        {
            Require(field.Type == ProtoType.Bytes ? value.Bytes is not null : value.Utf8Text is not null, field, "needs a string");
            output.WriteBytes(field, value.Bytes);
        }
    }

    private void Require(bool condition, ProtoField field, string problem) => draft.Require(condition, owner, "option", field.Name, problem);
}
