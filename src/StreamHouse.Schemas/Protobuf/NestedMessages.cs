using Google.Protobuf.Reflection;
using ProtoType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace StreamHouse.Schemas.Protobuf;

/// <summary>
/// Places the messages of a scope between its fields. A map or a group declares a message where it stands, and that message takes an index. So the
/// other messages must keep their places among them.
/// </summary>
internal sealed class NestedMessages
{
    private readonly Dictionary<FieldDescriptorProto, DescriptorProto> _inline = new(ReferenceEqualityComparer.Instance);
    private readonly Queue<(DescriptorProto Message, int InlineBefore)> _declared = [];
    private readonly Action<DescriptorProto> _print;
    private int _inlinePrinted;

    /// <param name="scope">The scope's full name, with a leading dot.</param>
    public NestedMessages(
        string scope, IList<DescriptorProto> messages, FieldDescriptorProto[] fields, FileDraft draft, Action<DescriptorProto> print)
    {
        _print = print;
        Dictionary<string, DescriptorProto> free = messages.ToDictionary(message => $"{scope}.{message.Name}");
        foreach (FieldDescriptorProto field in fields)
        {
            if (field.Type is ProtoType.Message or ProtoType.Group && free.TryGetValue(field.TypeName, out DescriptorProto? type)
                && (field.Type == ProtoType.Group ? draft.IsProto2 && field.Name.Equals(type.Name, StringComparison.OrdinalIgnoreCase)
                    : type.Options?.MapEntry == true && !field.HasExtendee && type.Name == ProtoNames.EntryNameOf(field.Name)))
            {
                _inline[field] = type;
                free.Remove(field.TypeName);
            }
        }
        foreach ((int index, DescriptorProto message) in messages.Index().Where(pair => free.ContainsKey($"{scope}.{pair.Item.Name}")))
        {
            _declared.Enqueue((message, index - _declared.Count));
        }
    }

    /// <summary>Returns the map entry or the group that a field declares, or null.</summary>
    public DescriptorProto? Of(FieldDescriptorProto field) => _inline.GetValueOrDefault(field);

    /// <summary>Prints the messages that must stand before these fields.</summary>
    public void PrintBefore(IEnumerable<FieldDescriptorProto> fields)
    {
        _inlinePrinted += fields.Count(_inline.ContainsKey);
        while (_declared.TryPeek(out (DescriptorProto Message, int InlineBefore) next) && next.InlineBefore < _inlinePrinted)
        {
            _print(_declared.Dequeue().Message);
        }
    }

    public void PrintRest()
    {
        while (_declared.Count > 0)
        {
            _print(_declared.Dequeue().Message);
        }
    }
}
