namespace StreamHouse.Schemas.Protobuf;

/// <summary>Finds the payload types of a file by Confluent's message indexes, or by name.</summary>
internal sealed class MessageIndex
{
    private readonly Dictionary<string, ProtobufPayloadType> _byFullName = [];
    private readonly List<ProtobufPayloadType> _all = [];
    private readonly Node?[] _top;

    public MessageIndex(LinkedFile file) => _top = Build(file.Messages, []);

    /// <summary>Reads a count and that many indexes, all as zigzag varints. The count 0 means the first message.</summary>
    public ProtobufPayloadType? Select(ref ReadOnlySpan<byte> afterId)
    {
        ReadOnlySpan<byte> rest = afterId;
        Node? node = _top.Length > 0 ? _top[0] : null;
        if (!TryRead(ref rest, out long count) || node is null)
        {
            return null;
        }
        for (Node?[] level = _top; count > 0; count--, level = node.Nested)
        {
            if (!TryRead(ref rest, out long index) || index >= level.Length || (node = level[index]) is null)
            {
                return null;
            }
        }
        afterId = rest;
        return node.Type;
    }

    /// <summary>Whether the messages of the same names have the same indexes.</summary>
    public bool IsLike(MessageIndex other) =>
        _all.TrueForAll(type => other.FindFull(type.Name)?.Indexes.Span.SequenceEqual(type.Indexes.Span) == true);

    public ProtobufPayloadType? FindFull(string name) => _byFullName.GetValueOrDefault(name);

    /// <summary>Of several messages with one short name, the outermost wins.</summary>
    public ProtobufPayloadType? Find(string name) => name.Length == 0 ? _all.FirstOrDefault()
        : FindFull(name.TrimStart('.')) ?? FindEnding("." + name);

    private ProtobufPayloadType? FindEnding(string end) =>
        _all.Where(type => type.Name.EndsWith(end, StringComparison.Ordinal)).MinBy(type => type.Name.Count('.'));

    private static bool TryRead(ref ReadOnlySpan<byte> rest, out long value)
    {
        bool isRead = WireReader.TryVarint(ref rest, out ulong bits);
        value = WireReader.Unzigzag(bits);
        return isRead && value >= 0;
    }

    private static byte[] Encode(int[] path)
    {
        WireWriter output = new();
        foreach (int number in path is [0] ? [0] : path.Prepend(path.Length))
        {
            output.WriteVarint((ulong)number << 1);
        }
        return output.ToArray();
    }

    // Clients that use descriptors count the entries of maps. Java's does not, if it has parsed a text. No payload is an entry, so the index of
    // an entry is read in Java's way.
    private Node?[] Build(List<ProtoMessage> messages, int[] outer)
    {
        var level = new Node?[messages.Count];
        List<Node> declared = [];
        foreach ((int index, ProtoMessage message) in messages.Index().Where(pair => !pair.Item.IsMapEntry || outer.Length == 0))
        {
            ProtobufPayloadType type = _byFullName[message.FullName] = new ProtobufPayloadType(message, Encode([.. outer, index]));
            _all.Add(type);
            declared.Add(level[index] = new Node(type, Build(message.Nested, [.. outer, index])));
        }
        return [.. level.Select((node, index) => node ?? declared.ElementAtOrDefault(index))];
    }

    private sealed record Node(ProtobufPayloadType Type, Node?[] Nested);
}
