namespace StreamHouse.Schemas.Protobuf;

/// <summary>An option as written, or a field in its value. <c>a.b = 1</c> gives the same nodes as <c>a = { b: 1 }</c>.</summary>
/// <param name="IsExtension">Whether the name stood in parentheses or brackets.</param>
/// <param name="Constant">The value, unless it is a message.</param>
/// <param name="Children">The fields of a message. Each element of a list is a node of its own.</param>
internal sealed record OptionNode(string Name, bool IsExtension, ProtoConstant? Constant, List<OptionNode>? Children)
{
    /// <summary>Reads a name, an equals sign and a value.</summary>
    public static OptionNode Read(ProtoTokens tokens, int depth = 1)
    {
        tokens.CheckDepth(depth);
        bool isExtension = tokens.Take("(");
        string name = isExtension ? tokens.ReadName() : tokens.ReadWord();
        if (isExtension)
        {
            tokens.Expect(")");
        }
        if (tokens.Is("."))
        {
            tokens.GlueNext();
            tokens.Expect(".");
            tokens.GlueNext();
            return new OptionNode(name, isExtension, null, [Read(tokens, depth + 1)]);
        }
        tokens.Expect("=");
        return tokens.Is("<") ? throw tokens.Expected("a value") : ReadValue(tokens, name, isExtension, depth);
    }

    private static OptionNode ReadValue(ProtoTokens tokens, string name, bool isExtension, int depth)
    {
        tokens.CheckDepth(depth);
        string? end = tokens.Take("{") ? "}" : tokens.Take("<") ? ">" : null;
        if (end is null)
        {
            return new OptionNode(name, isExtension, ProtoConstant.Read(tokens), null);
        }
        List<OptionNode> children = [];
        while (!tokens.Take(end))
        {
            ReadField(tokens, children, depth + 1);
            _ = tokens.Take(",") || tokens.Take(";");
        }
        return new OptionNode(name, isExtension, null, children);
    }

    private static void ReadField(ProtoTokens tokens, List<OptionNode> nodes, int depth)
    {
        bool isExtension = tokens.Take("[");
        string name = isExtension ? tokens.ReadName() : tokens.ReadWord();
        if (isExtension)
        {
            // The type of an Any is a URL.
            name = tokens.Take("/") ? $"{name}/{tokens.ReadName()}" : name;
            tokens.Expect("]");
        }
        if (!tokens.Take(":") && !tokens.Is("{") && !tokens.Is("<") && !tokens.Is("["))
        {
            throw tokens.Expected("':'");
        }
        bool isList = tokens.Take("[");
        if (isList && tokens.Take("]"))
        {
            return;
        }
        do
        {
            nodes.Add(ReadValue(tokens, name, isExtension, depth));
        }
        while (isList && tokens.Take(","));
        if (isList)
        {
            tokens.Expect("]");
        }
    }
}
