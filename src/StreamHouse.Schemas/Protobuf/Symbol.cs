namespace StreamHouse.Schemas.Protobuf;

/// <summary>Something that has a name in a scope: a package, a message, an enum, an extension, or a member such as a field.</summary>
internal sealed class Symbol(string fullName)
{
    /// <summary>Stands for all that only occupies its name.</summary>
    public static readonly Symbol Member = new("");

    public string FullName => fullName;

    public bool IsPackage { get; init; }

    public ProtoMessage? Message { get; init; }

    public ProtoEnum? Enum { get; init; }

    public ProtoField? Extension { get; set; }

    public Dictionary<string, Symbol> Children { get; } = [];
}

/// <summary>A symbol, and the scopes around it.</summary>
internal sealed class Scope(Symbol symbol, Scope? outer)
{
    public Symbol Symbol => symbol;

    private Scope? Outer => outer;

    /// <summary>The innermost scope that has the name wins. A name that begins with a dot is complete.</summary>
    public Symbol? Find(string name, Func<Symbol, bool> fits)
    {
        bool isComplete = name.StartsWith('.');
        string[] parts = name[(isComplete ? 1 : 0)..].Split('.');
        for (Scope? scope = this; scope is not null; scope = scope.Outer)
        {
            Symbol? found = isComplete && scope.Outer is not null ? null : scope.Symbol;
            for (int i = 0; i < parts.Length && found is not null; i++)
            {
                found.Children.TryGetValue(parts[i], out found);
            }
            if (found is not null && fits(found))
            {
                return found;
            }
        }
        return null;
    }
}

/// <summary>What a linked file offers to payloads, and to the files that import it.</summary>
/// <param name="Symbols">The symbols at the top of the file.</param>
/// <param name="Messages">The messages at the top of the file, in their order.</param>
internal sealed record LinkedFile(
    string Package, Dictionary<string, Symbol> Symbols, List<ProtoMessage> Messages, List<ProtoField> Extensions, LinkedFile[] PublicImports)
{
    /// <summary>All messages of the file. Each comes before those that it declares.</summary>
    public IEnumerable<ProtoMessage> AllMessages => Messages.SelectMany(WithNested);

    private static IEnumerable<ProtoMessage> WithNested(ProtoMessage message) => message.Nested.SelectMany(WithNested).Prepend(message);
}
