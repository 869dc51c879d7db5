using System.Collections.Immutable;

namespace StreamHouse.Schemas.Avro;

/// <summary>
/// The named types of a schema and of all that it refers to. A scope shares its tables with its largest reference, so a chain of references costs
/// only what each link adds.
/// </summary>
internal sealed class AvroScope
{
    private readonly AvroScope[] _references;
    private readonly ImmutableHashSet<AvroScope> _included;
    private readonly AvroType[] _own;

    /// <summary>Joins the scopes of references.</summary>
    /// <exception cref="InvalidDataException">They define one name in two ways.</exception>
    public AvroScope(AvroScope[] references)
    {
        AvroScope? largest = references.MaxBy(scope => scope.Types.Count + scope._included.Count);
        ImmutableHashSet<AvroScope>.Builder included = (largest?._included.Add(largest) ?? []).ToBuilder();
        List<AvroType> added = [];
        Stack<AvroScope> pending = new(references);
        while (pending.TryPop(out AvroScope? scope))
        {
            if (included.Add(scope))
            {
                added.AddRange(scope._own);
                Array.ForEach(scope._references, pending.Push);
            }
        }
        (_references, _included, _own) = (references, included.ToImmutable(), []);
        Types = Add(largest?.Types ?? ImmutableDictionary<AvroName, AvroType>.Empty, added);
    }

    /// <summary>Adds the types of a schema to the joined scope of its references.</summary>
    /// <exception cref="InvalidDataException">A reference defines one of the names in another way.</exception>
    public AvroScope(AvroScope joined, AvroType[] own) =>
        (_references, _included, _own, Types) = (joined._references, joined._included, own, Add(joined.Types, own));

    public ImmutableDictionary<AvroName, AvroType> Types { get; }

    // Schemas that were generated apart often repeat a shared type.
    private static ImmutableDictionary<AvroName, AvroType> Add(ImmutableDictionary<AvroName, AvroType> known, IEnumerable<AvroType> added)
    {
        var types = known.ToBuilder();
        foreach (AvroType type in added)
        {
            if (!types.TryAdd(type.Name, type) && DefinitionOf(type) != DefinitionOf(types[type.Name]))
            {
                throw new InvalidDataException($"A reference already defines the type '{type.Name}' in another way.");
            }
        }
        return types.ToImmutable();
    }

    private static string DefinitionOf(AvroType type) => AvroPrinter.Print(type, [type], sorts: true);
}
