using StreamHouse.Registry.Catalogs;
using StreamHouse.Schemas.Avro;
using StreamHouse.Schemas.Model;
using StreamHouse.Schemas.Protobuf;
using StreamHouse.Services.Budgets;

namespace StreamHouse.Registry.Parsing;

/// <summary>Parses schemas with all that they refer to, and keeps the recently used ones. Thread-safe.</summary>
internal sealed class SchemaParser : IDisposable
{
    private const int ReferencesMax = 1000;
    private const int ReferenceDepthMax = 100;
    private const int NameCharsMax = 1000;

    // Text says little about work: a short pattern unfolds, and each schema copies from those that it refers to.
    private static readonly long ReferencedCostMax = 2 * MemoryBudget.ParsedSchemas.Limit;

    // What parsing the longest text takes.
    private const long TurnBytes = 8L * SchemaLimits.TextCharsMax;

    private readonly SemaphoreSlim _turns = new((int)Math.Clamp(ReferencedCostMax / TurnBytes, 1, Environment.ProcessorCount));
    private readonly ParsedCache _cache = new();

    /// <summary>Runs work that parses or compares schemas. The number of such runs is limited, and so is their memory.</summary>
    public async Task<T> InTurnAsync<T>(Func<T> work, CancellationToken ct)
    {
        await _turns.WaitAsync(ct);
        try
        {
            return work();
        }
        finally
        {
            _turns.Release();
        }
    }

    /// <summary>Parses a client's schema.</summary>
    /// <param name="catalog">Has the versions that it refers to. They may be soft-deleted.</param>
    /// <param name="source">The schema.</param>
    /// <param name="normalize">Whether to sort everything whose order has no meaning.</param>
    /// <exception cref="RegistryException">The schema is invalid or too large.</exception>
    public SchemaDraft Parse(Catalog catalog, SchemaSource source, bool normalize)
    {
        if (source.Text.Length > SchemaLimits.TextCharsMax || source.References.Count > ReferencesMax)
        {
            throw TooLarge($"A schema may have {SchemaLimits.TextCharsMax} characters and {ReferencesMax} references.");
        }
        IEnumerable<SchemaLink> named = source.References.Select(link => Pin(catalog, link)).Distinct();
        List<SchemaLink> links = [.. normalize ? named.OrderBy(static link => link.Name, StringComparer.Ordinal) : named];
        if (links.CountBy(static link => link.Name).FirstOrDefault(static name => name.Value > 1).Key is { } repeated)
        {
            throw Invalid($"Two references have the name '{repeated}'.");
        }
        Closure closure = new(_cache, catalog, source.Format, source.Text.Length, ReferencedCostMax);
        closure.Measure(links, depth: 0);
        ParsedSchema parsed = closure.Parse(source.Text, links);
        parsed = normalize ? closure.Parse(parsed.NormalizedText, links) : parsed;
        SchemaSource tidy = new(source.Format, parsed.Text, links)
        {
            Metadata = SchemaMetadata.Tidy(source.Metadata), RuleSet = SchemaMetadata.Tidy(source.RuleSet),
        };
        return tidy.Text.Length <= SchemaLimits.TextCharsMax
            ? new SchemaDraft(tidy, parsed, [.. links.Select(link => SchemaOf(catalog, link).Id)])
            : throw TooLarge($"The schema has more than {SchemaLimits.TextCharsMax} characters when it is printed.");
    }

    /// <summary>
    /// Parses a schema of another registry, and keeps its text. Registries differ in what they accept, and records need their schema even so. So an
    /// invalid text gives a draft that is not parsed.
    /// </summary>
    /// <exception cref="RegistryException">The schema is too large, or a reference or the metadata is invalid.</exception>
    public SchemaDraft ParseForeign(Catalog catalog, SchemaSource source)
    {
        try
        {
            SchemaDraft draft = Parse(catalog, source, normalize: false);
            return draft with { Source = draft.Source with { Text = source.Text } };
        }
        catch (RegistryException e) when (e.Error == RegistryError.InvalidSchema && !string.IsNullOrWhiteSpace(source.Text))
        {
            return Unparsed(catalog, source);
        }
    }

    /// <summary>Returns a draft with the text as it is.</summary>
    public static SchemaDraft Unparsed(Catalog catalog, SchemaSource source)
    {
        List<SchemaLink> links = [.. source.References.Select(link => Pin(catalog, link)).Distinct()];
        return new SchemaDraft(
            source with { References = links, Metadata = SchemaMetadata.Tidy(source.Metadata), RuleSet = SchemaMetadata.Tidy(source.RuleSet) },
            Parsed: null, [.. links.Select(link => SchemaOf(catalog, link).Id)]);
    }

    /// <summary>Returns a stored schema, parsed.</summary>
    /// <exception cref="RegistryException">This program cannot parse what another one has stored.</exception>
    public ParsedSchema Of(Catalog catalog, StoredSchema schema) =>
        (_cache.Find(schema) ?? new Closure(_cache, catalog, schema.Format, 0, costMax: long.MaxValue).Of(schema)).Parsed;

    public void Dispose() => _turns.Dispose();

    private static RegistryException Invalid(string problem) => new(RegistryError.InvalidSchema, $"The schema is invalid. {problem}");

    private static RegistryException TooLarge(string problem) => new(RegistryError.TooLarge, problem);

    private static SchemaLink Pin(Catalog catalog, SchemaLink link) => link.Name.Length is 0 or > NameCharsMax
        ? throw Invalid($"The name of a reference needs 1 to {NameCharsMax} characters.")
        : link.Version != SubjectVersion.Latest ? link
        : link with { Version = catalog.VersionsOf(link.Subject, withDeleted: false).Select(static v => v.Number).FirstOrDefault(link.Version) };

    private static StoredSchema SchemaOf(Catalog catalog, SchemaLink link) => catalog.SchemaOf(
        catalog.Find(link.Subject, link.Version)
            ?? throw Invalid($"The reference '{link.Name}' names version {link.Version} of subject '{link.Subject}', which does not exist."));

    /// <summary>The schemas that one schema refers to, directly or not. Each is parsed once, however many paths lead to it.</summary>
    private sealed class Closure(ParsedCache cache, Catalog catalog, SchemaFormat format, long chars, long costMax)
    {
        private readonly Dictionary<StoredSchema, CachedSchema> _parsed = [];
        private readonly Dictionary<StoredSchema, int> _heights = [];
        private long _chars = chars, _cost;

        /// <summary>Checks the limits before anything is parsed. Returns the length of the longest chain of references.</summary>
        public int Measure(IReadOnlyList<SchemaLink> links, int depth)
        {
            int highest = 0;
            foreach (SchemaLink link in links)
            {
                StoredSchema schema = SchemaOf(catalog, link);
                if (schema.Format != format)
                {
                    throw Invalid($"The reference '{link.Name}' names a schema of the type {schema.Format.Name()}.");
                }
                if (!_heights.TryGetValue(schema, out int height))
                {
                    _chars += schema.Utf8.Length;
                    height = _heights[schema] = depth < ReferenceDepthMax ? 1 + Measure(schema.References, depth + 1) : 1;
                }
                highest = Math.Max(highest, height);
                if (depth + height > ReferenceDepthMax || _heights.Count > ReferencesMax || _chars > SchemaLimits.ClosureCharsMax)
                {
                    throw TooLarge(
                        $"A schema may refer to {ReferencesMax} others, through {ReferenceDepthMax} levels. "
                        + $"Together they may have {SchemaLimits.ClosureCharsMax} characters.");
                }
            }
            return highest;
        }

        public CachedSchema Of(StoredSchema schema)
        {
            if (_parsed.TryGetValue(schema, out CachedSchema? found))
            {
                return found;
            }
            long referenced = schema.References.Sum(link => Of(SchemaOf(catalog, link)).CostWithReferences);
            if (_cost > costMax)
            {
                throw TooLarge("The schemas that it refers to are too complex together.");
            }
            found = cache.Find(schema);
            if (found is null)
            {
                long before = GC.GetAllocatedBytesForCurrentThread();
                ParsedSchema parsed = Parse(schema.ReadText(), schema.References);
                long cost = GC.GetAllocatedBytesForCurrentThread() - before;

                // Both sums are too high: the first counts a schema for each path to it, and the second counts unrelated ones.
                found = cache.Keep(schema, new CachedSchema(parsed, cost, cost + Math.Min(referenced, _cost)));
            }
            _cost += found.Cost;
            return _parsed[schema] = found;
        }

        public ParsedSchema Parse(string text, IReadOnlyList<SchemaLink> links)
        {
            NamedSchema[] references = [.. links.Select(link => new NamedSchema(link.Name, Of(SchemaOf(catalog, link)).Parsed))];
            try
            {
                return format switch
                {
                    SchemaFormat.Avro => AvroSchema.Parse(text, references),
                    SchemaFormat.Protobuf => ProtobufSchema.Parse(text, references),
                    _ => Schemas.Json.JsonSchemaDocument.Parse(text, references),
                };
            }
            catch (InvalidDataException e)
            {
                throw Invalid(e.Message);
            }
        }
    }
}
