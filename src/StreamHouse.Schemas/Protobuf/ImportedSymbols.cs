namespace StreamHouse.Schemas.Protobuf;

/// <summary>The symbols that one file sees: those of its imports, those that they import publicly, and later its own.</summary>
internal sealed class ImportedSymbols
{
    private const int PackagePartsMax = 32;

    private readonly Scope _root = new(new Symbol("") { IsPackage = true }, null);
    private readonly HashSet<string> _innerNames = [];
    private readonly Dictionary<(string Extendee, int Number), ProtoField> _extensions = [];

    public ImportedSymbols(IEnumerable<LinkedFile> imports)
    {
        HashSet<LinkedFile> seen = new(ReferenceEqualityComparer.Instance);
        for (Queue<LinkedFile> pending = new(imports); pending.TryDequeue(out LinkedFile? file);)
        {
            if (!seen.Add(file))
            {
                continue;
            }

            // Two imports may define one name, such as a built-in file and its registered copy. The first one wins.
            Scope package = OpenPackage(file.Package);
            foreach ((string name, Symbol symbol) in file.Symbols)
            {
                TryAdd(package, name, symbol);
            }
            file.Extensions.ForEach(extension => TryAddExtension(extension));
            Array.ForEach(file.PublicImports, pending.Enqueue);
        }
    }

    /// <exception cref="InvalidDataException">The name is invalid, or something else has it.</exception>
    public Scope OpenPackage(string package)
    {
        Scope scope = _root;
        string[] parts = package.Length == 0 ? [] : package.Split('.', PackagePartsMax + 1);
        if (parts.Length > PackagePartsMax || !parts.All(ProtoNames.IsWord))
        {
            throw new InvalidDataException($"The package '{ProtoNames.Show(package)}' is invalid. It may have {PackagePartsMax} words.");
        }
        foreach (string part in parts)
        {
            if (!scope.Symbol.Children.TryGetValue(part, out Symbol? symbol))
            {
                TryAdd(scope, part, symbol = new Symbol(ProtoNames.Join(scope.Symbol.FullName, part)) { IsPackage = true });
            }
            scope = symbol.IsPackage ? new Scope(symbol, scope) : throw new InvalidDataException($"The package '{package}' has the name of a type.");
        }
        return scope;
    }

    public bool TryAdd(Scope scope, string name, Symbol symbol)
    {
        if (scope != _root && symbol != Symbol.Member)
        {
            _innerNames.Add(name);
        }
        return scope.Symbol.Children.TryAdd(name, symbol);
    }

    public bool TryAddExtension(ProtoField extension) => _extensions.TryAdd((extension.Extendee!, extension.Number), extension);

    public ProtoField? FindExtension(ProtoMessage message, int number) => _extensions.GetValueOrDefault((message.FullName, number));

    /// <summary>Returns a name that means this extension in every scope. It begins with a dot only if it must.</summary>
    public string NameOf(ProtoField extension) => _innerNames.Contains(extension.Name.Split('.')[0]) ? "." + extension.Name : extension.Name;
}
