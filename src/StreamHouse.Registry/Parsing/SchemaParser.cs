using System.Collections.Concurrent;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Schemas.Avro;
using StreamHouse.Schemas.Model;
using StreamHouse.Schemas.Protobuf;

namespace StreamHouse.Registry.Parsing;

/// <summary>Parses schemas with all that they refer to, and keeps the recently used ones. Thread-safe.</summary>
internal sealed class SchemaParser : IDisposable
{
    private const int ReferencesMax = 1000;
    private const int ReferenceDepthMax = 100;
    private const int NameCharsMax = 1000;

    // A parsed schema takes about twenty times the memory of its text.
    private const long KeptBytesMax = 2 * 1024 * 1024;
    private const int EntryBytes = 100;

    private readonly SemaphoreSlim _turns = new(Environment.ProcessorCount);
    private readonly Lock _gate = new();

    // When the recent ones are too many, they become the older ones, and the former older ones are dropped.
    private ConcurrentDictionary<StoredSchema, ParsedSchema> _recent = new(), _older = new();
    private long _recentBytes;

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
        Closure closure = new(this, catalog, source.Format, source.Text.Length);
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

    /// <summary>Returns a stored schema, parsed.</summary>
    /// <exception cref="RegistryException">This program cannot parse what another one has stored.</exception>
    public ParsedSchema Of(Catalog catalog, StoredSchema schema) => Recall(schema) ?? new Closure(this, catalog, schema.Format, 0).Of(schema);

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

    private ParsedSchema? Recall(StoredSchema schema) =>
        Volatile.Read(ref _recent).TryGetValue(schema, out ParsedSchema? parsed) ? parsed : null;

    // An entry keeps alive the schemas that it refers to, so they count too.
    private ParsedSchema Keep(StoredSchema schema, ParsedSchema parsed, long bytes)
    {
        lock (_gate)
        {
            if (_recentBytes >= KeptBytesMax)
            {
                (_older, _recentBytes) = (_recent, 0);
                Volatile.Write(ref _recent, new());
            }
            _recentBytes += _recent.TryAdd(schema, parsed) ? EntryBytes + bytes : 0;
            return _recent[schema];
        }
    }

    /// <summary>The schemas that one schema refers to, directly or not. Each is parsed once, however many paths lead to it.</summary>
    private sealed class Closure(SchemaParser parser, Catalog catalog, SchemaFormat format, long chars)
    {
        private readonly Dictionary<StoredSchema, ParsedSchema> _parsed = [];
        private readonly Dictionary<StoredSchema, int> _heights = [];
        private long _chars = chars;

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

        public ParsedSchema Of(StoredSchema schema)
        {
            if (!_parsed.TryGetValue(schema, out ParsedSchema? parsed))
            {
                parsed = _parsed[schema] = parser.Recall(schema) ?? parser.Keep(
                    schema, Volatile.Read(ref parser._older).GetValueOrDefault(schema) ?? Parse(schema.ReadText(), schema.References),
                    schema.Utf8.Length + schema.References.Sum(link => (long)SchemaOf(catalog, link).Utf8.Length));
            }
            return parsed;
        }

        public ParsedSchema Parse(string text, IReadOnlyList<SchemaLink> links)
        {
            NamedSchema[] references = [.. links.Select(link => new NamedSchema(link.Name, Of(SchemaOf(catalog, link))))];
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
